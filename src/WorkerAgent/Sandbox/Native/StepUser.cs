namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>The unprivileged user that a root worker starts its sandboxes as, so that a process that escapes a sandbox is never root.</summary>
internal sealed record StepUser(int Id)
{
    /// <summary>The default user ID, from a range that neither distributions nor systemd assign (see systemd's UIDS-GIDS).</summary>
    internal const int DefaultId = 60984;

    /// <summary>The user's supplementary group IDs.</summary>
    internal ImmutableArray<int> Groups { get; init; } = [];

    /// <summary>Returns the step user if the worker is root, or null because any other worker starts sandboxes as itself.</summary>
    internal static StepUser? CreateIfRoot(int id) => LibC.GetEffectiveUserId() == 0 ? new StepUser(id) : null;

    /// <summary>Returns whether a local account has this user ID, which would give steps access to that account's files.</summary>
    internal static bool IsExistingAccountId(int id)
    {
        var text = id.ToString(CultureInfo.InvariantCulture);
        return File.Exists("/etc/passwd") && File.ReadLines("/etc/passwd").Any(line => line.Split(':') is [_, _, var number, ..] && number == text);
    }
}
