/*
 * The agreement on a fleet's first members (src/operations/fleet/ballots.ts, and `nextRecord` in src/operations/fleet/bootstrap.ts).
 *
 * An instance acts on the statuses that it last received, which can be outdated. Its group can differ at each step, and
 * has at least two of the three instances, so any two groups share one. A plan is named by the ballot that created it.
 *
 * With DATA, instance 2 has data, as does a proposer that has restored a backup. It must take part in no other plan.
 *
 * No disk is lost here, so the model ends with the first ensemble. It does not cover the abandoning of a lost one
 * (src/operations/fleet/lost-ensemble.ts), nor the promise that an instance keeps, and shows to nobody, for that case.
 */
#define N 3
#define ROUNDS 2

/* A ballot is round * N + proposer, and 0 is none. */
typedef Record { byte promised, accepted, plan, ensemble }
Record stored[N];
Record statuses[N * N];
byte founded;

#define own stored[_pid]
#define seen(k) statuses[_pid * N + (_pid + k) % N]
#define source(k) stored[(_pid + k) % N]
/* The other instances are k = 1 and k = 2, which are also their bits in `group`. */
#define inGroup(k) ((group & k) != 0)
#define groupHas(field, value) ((!inGroup(1) || seen(1).field == value) && (!inGroup(2) || seen(2).field == value))
#define isProposer ((!inGroup(1) || (_pid + 1) % N > _pid) && (!inGroup(2) || (_pid + 2) % N > _pid))
#define hasBallot (own.promised != 0 && own.promised % N == _pid)
#define offers(k) (seen(k).accepted == own.promised && own.accepted != own.promised)
#define isNews(k) (seen(k).promised > own.promised || offers(k))
#define max(a, b) (a > b -> a : b)

#if defined(DATA) || defined(ACCEPT_EMPTY_PLAN)
#define hasData(i) (i == 2)
#else
#define hasData(i) false
#endif
#define SEEDED 16
#define groupHasData (hasData(_pid) || (inGroup(1) && hasData((_pid + 1) % N)) || (inGroup(2) && hasData((_pid + 2) % N)))
#define isEmpty(plan) (plan != 0 && plan < SEEDED)
#define seesEmpty(k) (isEmpty(seen(k).plan) || isEmpty(seen(k).ensemble))

inline clear(record) { record.promised = 0; record.accepted = 0; record.plan = 0; record.ensemble = 0 }

inline receive(k) {
  seen(k).promised = source(k).promised; seen(k).accepted = source(k).accepted;
  seen(k).plan = source(k).plan; seen(k).ensemble = source(k).ensemble
}

inline join(id) {
  assert(founded == 0 || founded == id); /* One ensemble. */
  assert(!hasData(_pid) || !isEmpty(id)); /* No data is discarded. */
  founded = id;
  clear(own); clear(seen(1)); clear(seen(2));
  own.ensemble = founded
}

inline acknowledge() {
  own.promised = max(own.promised, max(seen(1).promised, seen(2).promised));
  if
  :: offers(1) -> own.accepted = own.promised; own.plan = seen(1).plan
  :: offers(2) -> own.accepted = own.promised; own.plan = seen(2).plan
  :: else
  fi
}

inline preferLater(k) {
  if
  :: inGroup(k) && seen(k).accepted > own.accepted -> own.accepted = seen(k).accepted; own.plan = seen(k).plan
  :: else
  fi
}

inline propose() {
  if
  :: !hasBallot && own.promised / N < ROUNDS -> own.promised = (own.promised / N + 1) * N + _pid
#ifdef SKIP_PROMISES
  :: hasBallot && own.accepted != own.promised ->
#else
  :: hasBallot && own.accepted != own.promised && groupHas(promised, own.promised) ->
#endif
#ifndef IGNORE_EARLIER_PLANS
    preferLater(1); preferLater(2);
#endif
    own.plan = (own.plan == 0 -> own.promised + (groupHasData -> SEEDED : 0) : own.plan);
    own.accepted = own.promised
  :: else
  fi
}

/* Inside a d_step, the first option that applies is taken. */
inline nextRecord() {
  if
#ifndef ACCEPT_EMPTY_PLAN
  :: hasData(_pid) && (seesEmpty(1) || seesEmpty(2)) -> skip /* Its start is refused. */
#endif
  :: seen(1).ensemble != 0 -> join(seen(1).ensemble)
  :: seen(2).ensemble != 0 -> join(seen(2).ensemble)
  :: isNews(1) || isNews(2) -> acknowledge()
  :: own.accepted != 0 && groupHas(accepted, own.accepted) -> join(own.plan)
  :: isProposer -> propose()
  :: else
  fi
}

inline restart() {
#ifdef FORGET_BALLOTS
  clear(own);
#endif
  clear(seen(1)); clear(seen(2))
}

active [N] proctype instance() {
  byte group;
end:
  do
  :: atomic {
      own.ensemble == 0 ->
      if
      :: d_step { receive(1) }
      :: d_step { receive(2) }
      :: d_step { restart() }
      :: select(group : 1 .. 3); d_step { nextRecord(); group = 0 }
      fi
    }
  od
}
