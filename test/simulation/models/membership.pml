/*
 * The membership rules (docs/internals/protocol/configuration.md). A history consists of reconfigurations only, and is
 * named by its last one. Configuration 0 is the initial one. Sets of servers are bit masks.
 *
 * Crashes and lost messages need no steps: any step can fail to happen, and no leader learns that it is deposed.
 */
#define SERVERS 4
#define CHANGES 2
#ifdef ANY_VOTERS
#define EPOCHS 2
#else
#define EPOCHS 3
#endif

#define has(set, s) (((set) >> (s)) & 1)
#define size(set) (has(set, 0) + has(set, 1) + has(set, 2) + has(set, 3))
#define isQuorum(set, c) (2 * size((set) & voters[c]) > size(voters[c]))
#define isNewer(a, b) (proposedIn[a] > proposedIn[b] || proposedIn[a] == proposedIn[b] && a > b)

/* By configuration. `history` is the set of configurations up to it. */
byte voters[CHANGES + 1], previous[CHANGES + 1], history[CHANGES + 1], proposedIn[CHANGES + 1];
byte changes, committed = 1;

/* By server, all durable. */
byte logged[SERVERS], accepted[SERVERS], current[SERVERS];

/* By epoch: its leader's history, the servers that have acknowledged it, and the two quorums that it requires. */
mtype = { waiting, idle };
mtype phase[EPOCHS + 1];
byte last[EPOCHS + 1], acks[EPOCHS + 1], agreed[EPOCHS + 1], pending[EPOCHS + 1];

/* The server with the longest history in `set` stands. It has stored c, which can be any committed configuration. */
inline elect() {
  for (i : 0 .. SERVERS - 1) {
    if
    :: has(set, i) ->
      s = (e == 0 || current[i] > current[s] || current[i] == current[s] && logged[i] > logged[s] -> i : s);
      e = (accepted[i] >= e -> accepted[i] + 1 : e)
    :: else
    fi
  }
#ifndef SKIP_PREDECESSOR
  c = (isNewer(previous[logged[s]], c) -> previous[logged[s]] : c);
#endif
#ifdef IGNORE_PENDING
  next = c;
#else
  next = (isNewer(logged[s], c) -> logged[s] : c);
#endif
  if
  :: isQuorum(set, c) && isQuorum(set, next) && e <= EPOCHS ->
    assert(phase[e] == 0); /* One leader per epoch. */
    for (i : 0 .. SERVERS - 1) { accepted[i] = (has(set, i) -> e : accepted[i]) }
    phase[e] = waiting; last[e] = logged[s]; agreed[e] = c; pending[e] = next
  :: else
  fi
}

/* Server s takes the history of epoch e, by synchronisation or as a proposal, and acknowledges it. */
inline follow() {
  accepted[s] = e; current[s] = e; logged[s] = last[e];
  acks[e] = (phase[e] == waiting -> acks[e] | 1 << s : 0);
  if
#ifdef COMMIT_WITH_OLD_QUORUM
  :: isQuorum(acks[e], agreed[e]) ->
#else
  :: isQuorum(acks[e], agreed[e]) && isQuorum(acks[e], pending[e]) ->
#endif
    /* One of two committed histories is a prefix of the other. */
    assert((committed & ~history[last[e]]) == 0 || has(committed, last[e]));
    committed = committed | history[last[e]];
    phase[e] = idle; acks[e] = 0; agreed[e] = pending[e]
  :: else
  fi
}

/* The leader of epoch e proposes `set` as the voters. */
inline propose() {
  changes++;
  voters[changes] = set; previous[changes] = last[e]; proposedIn[changes] = e;
  history[changes] = history[last[e]] | 1 << changes;
  phase[e] = waiting; last[e] = changes; pending[e] = changes
}

active proctype ensemble() {
  byte s, e, c, set, next, i;
  voters[0] = 7; history[0] = 1; phase[1] = idle;
  for (i : 0 .. SERVERS - 1) { accepted[i] = 1; current[i] = 1 }
  do
  :: atomic {
      if
      :: select(c : 0 .. changes);
        if :: has(committed, c) -> select(set : 1 .. 15); skip; d_step { elect() } :: else fi
      :: select(e : 1 .. EPOCHS); select(s : 0 .. 3);
        if :: phase[e] != 0 && accepted[s] <= e -> d_step { follow() } :: else fi
      :: changes < CHANGES -> select(e : 1 .. EPOCHS);
#ifdef ANY_VOTERS
        select(set : 1 .. 15);
        /* The initial voters are interchangeable, so the first change keeps the lowest ones. */
        set = (changes == 0 -> (set & 8) | (1 << size(set & 7)) - 1 : set);
#else
        if :: set = 7 :: set = 14 fi; /* The initial voters, or one of them replaced. */
#endif
        if :: phase[e] == idle -> propose() :: else fi
      fi;
      s = 0; e = 0; c = 0; set = 0; next = 0; i = 0
    }
  od
}
