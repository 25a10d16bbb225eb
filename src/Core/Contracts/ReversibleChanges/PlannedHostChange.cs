using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>What Cavra saves on each host before a step with an automatic preview or rollback.</summary>
[GenerateSerializer, Alias("cavra.planned-host-change"), Immutable]
public sealed record PlannedHostChange
{
    /// <summary>The files and services, in the order in which the command uses them.</summary>
    [Id(0)] public ImmutableArray<HostChangeItem> Items { get; init; } = [];

    /// <summary>The user that saves and restores them. Null means the SSH user.</summary>
    [Id(1), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Account { get; init; }

    /// <summary>Whether the command may have other effects, which a rollback leaves in place.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsPartial { get; init; }

    /// <summary>Set if the preview lists what the command matches, instead of a diff.</summary>
    [Id(290), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public PlannedProbe? Probe { get; init; }

    /// <summary>Whether the items' paths can be relative, start with <c>~</c> or have wildcards, and can stand for whole trees.</summary>
    [Id(300), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsExpandedOnHost { get; init; }

    /// <summary>Whether the step can run without an undo on a host that cannot save the items.</summary>
    [Id(301), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsUndoOptional { get; init; }

    /// <summary>Whether policy must treat the step as irreversible.</summary>
    [JsonIgnore] public bool MayBeIrreversible => IsUndoOptional && IsExpandedOnHost;

    /// <summary>Seconds for which hosts keep the saved copies.</summary>
    [Id(3)] public int LifetimeSeconds { get; init; }

    /// <summary>Whether the step runs without a diff if none can be calculated. Such a step saves files only for an automatic rollback.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsDiffOptional { get; init; }

    /// <summary>Whether the change stays if only a read at the end of the command exits with a nonzero code.</summary>
    [Id(500), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsKeptAfterFailedRead { get; init; }

    /// <summary>The extra programs that the items cover: 11 for downloads and git checkouts, and 12 also for git resets.</summary>
    [Id(794), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public int Level { get; init; }

    [JsonIgnore] public bool HasServices => Items.Any(item => item.Action == HostChangeItem.Service);

    [JsonIgnore] public bool HasContainers => Items.Any(item => item.IsContainer);
}

/// <summary>One use of a file or service by a command.</summary>
/// <param name="Action">How the command uses the target, such as <c>write</c>, <c>replace</c> or <c>service</c>.</param>
/// <param name="Target">An absolute path, or the name of a service, user or group.</param>
/// <param name="Name">The file name that is used if the target is a directory, or the verb for a service. Otherwise empty.</param>
/// <param name="Source">The path that is moved or copied to the target without following links, or Docker's verb. Otherwise empty.</param>
/// <param name="KeepsLink">Whether a target that links to a directory is replaced instead of entered.</param>
[GenerateSerializer, Alias("cavra.host-change-item"), Immutable]
public sealed record HostChangeItem(string Action, string Target, string Name = "", string Source = "", bool KeepsLink = false)
{
    public const string Service = "service";

    /// <summary>The verb of a service whose target is a command that reloads it, such as <c>nginx -s reload</c>.</summary>
    public const string Run = "run";

    /// <summary>A path under the step's <c>files</c>.</summary>
    public const string Listed = "listed";

    /// <summary>Whether the service is a container or a Compose project.</summary>
    [JsonIgnore] public bool IsContainer => Action == Service && Source.Length > 0;

    /// <summary>Whether the target is a path that the command may change.</summary>
    [JsonIgnore] public bool IsChangedPath => Action is not (Service or "cd" or "read" or "user" or "group");
}

/// <summary>The state of a run that a worker needs to save, preview or restore changes on hosts.</summary>
/// <param name="RunKey">The name of the run's directory of saved copies on each host.</param>
[GenerateSerializer, Alias("cavra.host-change-scope"), Immutable]
public sealed record HostChangeScope(string RunKey)
{
    /// <summary>The name in <see cref="ApprovedEffects"/> for a step that does not run on hosts.</summary>
    public const string SingleTarget = "";

    /// <summary>
    /// For a rollback, the automatic steps on the same hosts that remain to be rolled back. For a preview, those that will run before its step.
    /// </summary>
    [Id(1)] public ImmutableArray<int> Steps { get; init; } = [];

    /// <summary>For a rollback, the hosts on which the step may never have started, so that saved copies need not exist.</summary>
    [Id(2)] public ImmutableArray<string> UnconfirmedHosts { get; init; } = [];

    /// <summary>For a rollback, the changes that it must leave in place.</summary>
    [Id(640), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<KeptChanges> Kept { get; init; }

    /// <summary>The hosts on which the command has already run, so that only their health is checked again.</summary>
    [Id(641), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> RecheckedHosts { get; init; }

    /// <summary>Those of them on which the failed check kept later changes of the command from running.</summary>
    [Id(642), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> UnfinishedHosts { get; init; }

    /// <summary>Whether the command runs even if its target cannot save what it changes.</summary>
    [Id(300), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool CanRunUnsaved { get; init; }

    /// <summary>Whether two people have approved a pod's deletion, so that it need not have ended or have a spare replica.</summary>
    [Id(780), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool CanDeleteLastReplica { get; init; }

    /// <summary>The namespaces that the run has locked instead of the step's cluster. The step can change nothing outside them.</summary>
    [Id(900), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> LockedNamespaces { get; init; }

    /// <summary>Whether approvers were told that a person can undo the command, although no rollback would.</summary>
    [Id(740), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsUndoOffered { get; init; }

    /// <summary>For a preview, the first change that has yet to run. Omitted if each step has its own approval.</summary>
    [Id(660), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public int NextStep { get; init; }

    /// <summary>Set if an inspection repeats a preview that is already approved.</summary>
    [Id(661), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RecheckKind? Recheck { get; init; }

    /// <summary>For a read under a grant, the hosts that were down when their files were checked, each with the error. The read skips them.</summary>
    [Id(662), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<NamedValue> UncheckedHosts { get; init; }

    /// <summary>For a step without a preview step, the digest of its approved inspection on each host.</summary>
    [Id(540), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<NamedValue> ApprovedEffects { get; init; }

    /// <summary>The hosts whose approved diff is stored separately, because it is private.</summary>
    [Id(541), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> PrivateDiffHosts { get; init; }

    /// <summary>The hosts on which approvers saw the step's scripts, which must be unchanged. Default: none.</summary>
    [Id(700), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> ScriptHosts { get; init; }

    /// <summary>For a rollback, the failed check to repeat afterward.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public int? CheckStep { get; init; }
}
