/// <reference lib="esnext.disposable" />
declare global {
    interface AbortSignal {
    }
}
declare const Op: {
    readonly notification: 0;
    readonly create: 1;
    readonly delete: 2;
    readonly exists: 3;
    readonly getData: 4;
    readonly setData: 5;
    readonly getAcl: 6;
    readonly setAcl: 7;
    readonly getChildren: 8;
    readonly sync: 9;
    readonly ping: 11;
    readonly getChildren2: 12;
    readonly check: 13;
    readonly multi: 14;
    readonly create2: 15;
    readonly reconfig: 16;
    readonly checkWatches: 17;
    readonly removeWatches: 18;
    readonly createContainer: 19;
    readonly deleteContainer: 20;
    readonly createTtl: 21;
    readonly multiRead: 22;
    readonly auth: 100;
    readonly setWatches: 101;
    readonly sasl: 102;
    readonly getEphemerals: 103;
    readonly getAllChildrenNumber: 104;
    readonly setWatches2: 105;
    readonly addWatch: 106;
    readonly whoAmI: 107;
    readonly createSession: -10;
    readonly closeSession: -11;
    readonly error: -1;
};
declare const Err: {
    readonly ok: 0;
    readonly systemError: -1;
    readonly runtimeInconsistency: -2;
    readonly dataInconsistency: -3;
    readonly marshallingError: -5;
    readonly unimplemented: -6;
    readonly badArguments: -8;
    readonly unknownSession: -12;
    readonly newConfigNoQuorum: -13;
    readonly reconfigInProgress: -14;
    readonly noNode: -101;
    readonly noAuth: -102;
    readonly badVersion: -103;
    readonly noChildrenForEphemerals: -108;
    readonly nodeExists: -110;
    readonly notEmpty: -111;
    readonly sessionExpired: -112;
    readonly invalidAcl: -114;
    readonly authFailed: -115;
    readonly sessionMoved: -118;
    readonly notReadOnly: -119;
    readonly ephemeralOnLocalSession: -120;
    readonly noWatcher: -121;
    readonly requestTimeout: -122;
    readonly reconfigDisabled: -123;
    readonly sessionClosedRequireSaslAuth: -124;
    readonly quotaExceeded: -125;
    readonly throttledOp: -127;
};
declare const Perms: {
    readonly READ: 1;
    readonly WRITE: 2;
    readonly CREATE: 4;
    readonly DELETE: 8;
    readonly ADMIN: 16;
    readonly ALL: 31;
};
declare const CreateFlag: {
    readonly persistent: 0;
    readonly ephemeral: 1;
    readonly persistentSequential: 2;
    readonly ephemeralSequential: 3;
    readonly container: 4;
    readonly persistentTtl: 5;
    readonly persistentSequentialTtl: 6;
};
declare const EventType: {
    readonly nodeCreated: 1;
    readonly nodeDeleted: 2;
    readonly nodeDataChanged: 3;
    readonly nodeChildrenChanged: 4;
};
type EventTypeCode = (typeof EventType)[keyof typeof EventType];
export { CreateFlag as C, type EventTypeCode as E, Op as O, Perms as P, Err as a, EventType as b };
