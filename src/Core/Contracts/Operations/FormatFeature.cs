namespace Cavra.Actors.Operations;

/// <summary>
/// The behaviors that an earlier release cannot read or perform, each with the <see cref="FormatLevel"/> that introduced it. Pass one to
/// <c>Supports</c> on the cluster's format, a planning request, a decision context or a script version, or use it as a field's minimum level.
/// </summary>
/// <remarks>Never change the level of a released feature: stored plans and worker capabilities contain some of these numbers.</remarks>
public static class FormatFeature
{
    // Level 3, before release 1.0.0.
    public const int Become = FormatLevel.Third;
    public const int EnvironmentValues = FormatLevel.Third;
    public const int HostCertificates = FormatLevel.Third;
    public const int ImportOpenPoints = FormatLevel.Third;
    public const int KeptFiles = FormatLevel.Third;
    public const int ManualSteps = FormatLevel.Third;
    public const int PolicyFacts = FormatLevel.Third;
    public const int StepDescriptions = FormatLevel.Third;
    public const int TypedOutputs = FormatLevel.Third;
    public const int Waves = FormatLevel.Third;

    // Level 4, before release 1.0.0.
    public const int AnswerTimeouts = FormatLevel.Fourth;
    public const int Investigations = FormatLevel.Fourth;
    public const int ManualRollbacks = FormatLevel.Fourth;
    public const int OnCallQuorums = FormatLevel.Fourth;
    public const int Playbooks = FormatLevel.Fourth;
    public const int PolicyProposals = FormatLevel.Fourth;
    public const int ReadOnlySchedules = FormatLevel.Fourth;
    public const int StepFolders = FormatLevel.Fourth;
    public const int StepPreviews = FormatLevel.Fourth;

    // Level 5, before release 1.0.0.
    public const int YieldedLocks = FormatLevel.Fifth;

    // Level 7, before release 1.0.0.
    public const int AutomaticPreviews = FormatLevel.Seventh;
    public const int CredentialPathVariables = FormatLevel.Seventh;
    public const int CurrentPlaybookDiffs = FormatLevel.Seventh;
    public const int DeclaredTools = FormatLevel.Seventh;
    public const int DeferredReadChecks = FormatLevel.Seventh;
    public const int EventStreams = FormatLevel.Seventh;
    public const int ExtendedStepFolders = FormatLevel.Seventh;
    public const int KeyExchangeOption = FormatLevel.Seventh;
    public const int KubernetesClusters = FormatLevel.Seventh;
    public const int Notebooks = FormatLevel.Seventh;
    public const int PlannerGrain = FormatLevel.Seventh;
    public const int PlaybookInventoryOption = FormatLevel.Seventh;
    public const int RunbookTags = FormatLevel.Seventh;
    public const int SessionViewer = FormatLevel.Seventh;
    public const int SharedLogins = FormatLevel.Seventh;
    public const int SharedTerminals = FormatLevel.Seventh;
    public const int SourceRefs = FormatLevel.Seventh;
    public const int SourceSigners = FormatLevel.Seventh;
    public const int UnrestrictedKeptFileNames = FormatLevel.Seventh;

    // Level 8, before release 1.0.0.
    public const int AutomaticHostRollback = FormatLevel.Eighth;
    public const int CriticalRunbooks = FormatLevel.Eighth;
    public const int CurrentKubernetesDiffs = FormatLevel.Eighth;
    public const int Databases = FormatLevel.Eighth;
    public const int GeneratedTickets = FormatLevel.Eighth;
    public const int HereDocumentValues = FormatLevel.Eighth;
    public const int LoginProfiles = FormatLevel.Eighth;
    public const int PolicyArgumentLimits = FormatLevel.Eighth;
    public const int PolicyPresets = FormatLevel.Eighth;
    public const int ResolvedIncidents = FormatLevel.Eighth;
    public const int RulesOnAllReads = FormatLevel.Eighth;
    public const int RunbookProfiles = FormatLevel.Eighth;
    public const int RunbooksNamedByFile = FormatLevel.Eighth;
    public const int StoredChannels = FormatLevel.Eighth;
    public const int WaitNotifications = FormatLevel.Eighth;

    // Level 9, release 1.0.0.
    public const int AccessRules = FormatLevel.Ninth;
    public const int BashFallback = FormatLevel.Ninth;
    public const int CombinedCommits = FormatLevel.Ninth;
    public const int CommandDirectories = FormatLevel.Ninth;
    public const int CommandPreviews = FormatLevel.Ninth;
    public const int EmergencyLogins = FormatLevel.Ninth;
    public const int ExtendedSql = FormatLevel.Ninth;
    public const int ExtendedUndo = FormatLevel.Ninth;
    public const int FileCopies = FormatLevel.Ninth;
    public const int FileEdits = FormatLevel.Ninth;
    public const int HostProbes = FormatLevel.Ninth;
    public const int JobUndo = FormatLevel.Ninth;
    public const int JoinedRowChanges = FormatLevel.Ninth;
    public const int KeptDrains = FormatLevel.Ninth;
    public const int KeyRetirementOnRemoval = FormatLevel.Ninth;
    public const int LockTakeovers = FormatLevel.Ninth;
    public const int LockoutGuards = FormatLevel.Ninth;
    public const int PreviewCompleteness = FormatLevel.Ninth;
    public const int QuiescedServices = FormatLevel.Ninth;
    public const int RestartsAfterUndo = FormatLevel.Ninth;
    public const int RunWindows = FormatLevel.Ninth;
    public const int SplitHostScripts = FormatLevel.Ninth;
    public const int StandingApprovals = FormatLevel.Ninth;
    public const int TreeUndo = FormatLevel.Ninth;
    public const int UnchangedSteps = FormatLevel.Ninth;
    public const int UndoOfWrittenRollbacks = FormatLevel.Ninth;
    public const int WrittenPresetSettings = FormatLevel.Ninth;

    // Level 10, release 1.1.0.
    public const int AssuranceAndSlackChannels = FormatLevel.Tenth;
    public const int ChangeInspections = FormatLevel.Tenth;
    public const int ChangesKeptAfterFailedReads = FormatLevel.Tenth;
    public const int Containers = FormatLevel.Tenth;
    public const int GuardUnits = FormatLevel.Tenth;
    public const int GuardedUndo = FormatLevel.Tenth;
    public const int GuardedUndoChecks = FormatLevel.Tenth;
    public const int HomeGuards = FormatLevel.Tenth;
    public const int HostOnlyInputs = FormatLevel.Tenth;
    public const int HostTests = FormatLevel.Tenth;
    public const int IsolatedSudoWatcher = FormatLevel.Tenth;
    public const int LockAndCheckMarks = FormatLevel.Tenth;
    public const int PausesOnFailure = FormatLevel.Tenth;
    public const int PrivateWorkingDirectories = FormatLevel.Tenth;
    public const int ProbeModes = FormatLevel.Tenth;
    public const int ReadInspections = FormatLevel.Tenth;
    public const int RevivedUndo = FormatLevel.Tenth;
    public const int RootLoginAndSlackSettings = FormatLevel.Tenth;
    public const int RunDefinitions = FormatLevel.Tenth;
    public const int SaveOptions = FormatLevel.Tenth;
    public const int SecretsThroughSudo = FormatLevel.Tenth;
    public const int SelfContainedUndo = FormatLevel.Tenth;
    public const int ShellLines = FormatLevel.Tenth;
    public const int SocketGuards = FormatLevel.Tenth;
    public const int SudoPasswordsInScripts = FormatLevel.Tenth;
    public const int TeamsOfTwo = FormatLevel.Tenth;
    public const int UnattendedRuns = FormatLevel.Tenth;

    // Level 11, release 1.2.0.
    public const int AccountReadLimits = FormatLevel.Eleventh;
    public const int AuthorsFailureRules = FormatLevel.Eleventh;
    public const int ChangesWithOutputs = FormatLevel.Eleventh;
    public const int CleanupSteps = FormatLevel.Eleventh;
    public const int Downloads = FormatLevel.Eleventh;
    public const int Estimates = FormatLevel.Eleventh;
    public const int ExtendedSaveOptions = FormatLevel.Eleventh;
    public const int FailureAndPodSettings = FormatLevel.Eleventh;
    public const int FollowedLogs = FormatLevel.Eleventh;
    public const int GitCheckouts = FormatLevel.Eleventh;
    public const int GrantsThatSurviveFailures = FormatLevel.Eleventh;
    public const int HostByHostCommands = FormatLevel.Eleventh;
    public const int JoinedValueApprovals = FormatLevel.Eleventh;
    public const int MirrorPreviews = FormatLevel.Eleventh;
    public const int MySqlPreviews = FormatLevel.Eleventh;
    public const int NamedFileInspections = FormatLevel.Eleventh;
    public const int NamedScripts = FormatLevel.Eleventh;
    public const int OfferedUndo = FormatLevel.Eleventh;
    public const int OpenSqlInputs = FormatLevel.Eleventh;
    public const int PreviewRechecks = FormatLevel.Eleventh;
    public const int RollbackChecks = FormatLevel.Eleventh;
    public const int ServiceHealthChecks = FormatLevel.Eleventh;
    public const int SlackDiagnostics = FormatLevel.Eleventh;
    public const int SqlOutputs = FormatLevel.Eleventh;
    public const int StepFlow = FormatLevel.Eleventh;
    public const int StepLoops = FormatLevel.Eleventh;
    public const int StoredProgramLevels = FormatLevel.Eleventh;
    public const int StoredScripts = FormatLevel.Eleventh;
    public const int TargetSegments = FormatLevel.Eleventh;
    public const int TypedKubernetesOptions = FormatLevel.Eleventh;
    public const int WorkerMoves = FormatLevel.Eleventh;

    // Level 12, after release 1.2.0.
    public const int AddedProbeArguments = FormatLevel.Twelfth;
    public const int AgentTokens = FormatLevel.Twelfth;
    public const int Clouds = FormatLevel.Twelfth;
    public const int ClusterTransfers = FormatLevel.Twelfth;
    public const int CommandFolders = FormatLevel.Twelfth;
    public const int EndedPodDeletions = FormatLevel.Twelfth;
    public const int EnvFileNames = FormatLevel.Twelfth;
    public const int FailuresAtEnd = FormatLevel.Twelfth;
    public const int FilledDirectories = FormatLevel.Twelfth;
    public const int GitResetsAndSubmodules = FormatLevel.Twelfth;
    public const int GracePeriods = FormatLevel.Twelfth;
    public const int GrantedOutputs = FormatLevel.Twelfth;
    public const int LongPolling = FormatLevel.Twelfth;
    public const int LongSqlScripts = FormatLevel.Twelfth;
    public const int LoopItems = FormatLevel.Twelfth;
    public const int MySqlScripts = FormatLevel.Twelfth;
    public const int NamespaceLocks = FormatLevel.Twelfth;
    public const int PullChecks = FormatLevel.Twelfth;
    public const int RepeatedOccurrences = FormatLevel.Twelfth;
    public const int SecretReads = FormatLevel.Twelfth;
    public const int SharedTargetField = FormatLevel.Twelfth;
    public const int SharedUndoObjects = FormatLevel.Twelfth;
    public const int SqlBatches = FormatLevel.Twelfth;
    public const int SqlExports = FormatLevel.Twelfth;
    public const int SqlOwnerRoles = FormatLevel.Twelfth;
    public const int SqlSecrets = FormatLevel.Twelfth;
    public const int SqlSessionChecks = FormatLevel.Twelfth;
    public const int UndoOfDiscardedGitChanges = FormatLevel.Twelfth;
    public const int WrappedCommands = FormatLevel.Twelfth;
}
