namespace Cavra.Actors.Runbooks.Model;

/// <summary>What a caller has said about all steps of a run. The planner uses this instead of the way in which the steps arrived.</summary>
public sealed record RunIntent
{
    /// <summary>Leaves everything to the fields of each step.</summary>
    public static RunIntent AsWritten { get; } = new();

    public static RunIntent ForCommands { get; } = new()
    {
        Rollback = DefaultRollback.IfPossible,
        EndsOnFailure = true,
        ToleratesFailedReads = true,
        FollowsLogs = true,
        WaitsForServices = true,
        SharesGuard = true,
        ChecksEveryChange = true,
        HasOptionalPreviews = true,
        UsesCallerPaths = true,
        InfersSqlEffects = true,
        RequiresShell = true,
    };

    public static RunIntent ForMarkdown { get; } = new() { Rollback = DefaultRollback.Required };

    public DefaultRollback Rollback { get; init; }

    /// <summary>Whether a failure ends the run where it would otherwise pause it.</summary>
    public bool EndsOnFailure { get; init; }

    /// <summary>Whether a failed read is only a result. It still runs on the other hosts, and after the last change it starts no rollback.</summary>
    public bool ToleratesFailedReads { get; init; }

    /// <summary>Whether a read can follow a log until it is stopped. It then starts on all hosts in parallel, and holds no locks.</summary>
    public bool FollowsLogs { get; init; }

    /// <summary>Whether a started service gets time to become healthy before a default rollback.</summary>
    public bool WaitsForServices { get; init; }

    /// <summary>Whether one lockout guard covers consecutive changes to access, because only their joint result has to allow a login.</summary>
    public bool SharesGuard { get; init; }

    /// <summary>
    /// Whether the target checks every change before the approval, and shows the scripts that it names. Its objection then refuses the command,
    /// instead of warning the approvers.
    /// </summary>
    public bool ChecksEveryChange { get; init; }

    /// <summary>Whether <c>preview: auto</c> may become an estimate or be left out, so that it never costs an approval or causes a refusal.</summary>
    public bool HasOptionalPreviews { get; init; }

    /// <summary>Whether the local paths in a command mean files on the caller's machine, and not on the worker.</summary>
    public bool UsesCallerPaths { get; init; }

    /// <summary>Whether the text of SQL decides if it reads, acts or changes rows, instead of the step's fields.</summary>
    public bool InfersSqlEffects { get; init; }

    /// <summary>Whether a script always runs in a shell, even if policy would allow only its plain words.</summary>
    public bool RequiresShell { get; init; }

    internal bool WantsRollbacks => Rollback != DefaultRollback.None;
}

/// <summary>Whether a failure reverses a step that names no rollback, where the profile expects one.</summary>
public enum DefaultRollback
{
    /// <summary>Only if policy would otherwise refuse the step.</summary>
    None,

    /// <summary>Yes, and the step does not start on a target that cannot save it.</summary>
    Required,

    /// <summary>Yes, on the targets that can save it.</summary>
    IfPossible,
}
