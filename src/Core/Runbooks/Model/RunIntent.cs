namespace Cavra.Actors.Runbooks.Model;

/// <summary>What a caller has said about all steps of a run. The planner uses this instead of the way in which the steps arrived.</summary>
public sealed record RunIntent
{
    /// <summary>Leaves everything to the fields of each step.</summary>
    public static RunIntent AsWritten { get; } = new();

    public static RunIntent ForCommands { get; } = new() { Rollback = DefaultRollback.IfPossible, IsAwaited = true };

    public static RunIntent ForMarkdown { get; } = new() { Rollback = DefaultRollback.Required };

    public DefaultRollback Rollback { get; init; }

    /// <summary>
    /// Whether the requester waits for the result and then sends the next command. A failure ends such a run instead of pausing it, and a
    /// command that its target would refuse is returned before anyone is asked.
    /// </summary>
    public bool IsAwaited { get; init; }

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
