namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>
/// A pool of user IDs for steps that can see the machine's processes. Each step gets an exclusive user, because Linux lets a process read
/// the environment of any process with the same user. The users belong to the machine's log reader groups.
/// </summary>
internal sealed class ExclusiveStepUserPool(StepUser baseUser)
{
    /// <summary>
    /// The number of unassigned user IDs after the shared step user (see systemd's UIDS-GIDS). It limits how many steps can see the machine
    /// at the same time.
    /// </summary>
    internal const int MaxUsers = 198;

    private static readonly string[] LogReaderGroups = ["adm", "systemd-journal"];
    private readonly Lock _lock = new();
    private readonly HashSet<int> _rentedIds = [];
    private readonly Lazy<ImmutableArray<int>> _groups = new(ReadLogReaderGroupIds);

    /// <summary>Rents an exclusive user for one step.</summary>
    /// <exception cref="SandboxException">All users are in use.</exception>
    internal StepUser Rent()
    {
        lock (_lock)
        {
            for (var id = baseUser.Id + 1; id <= baseUser.Id + MaxUsers; id++)
                if (_rentedIds.Add(id))
                    return new StepUser(id) { Groups = _groups.Value };
        }

        throw new SandboxException("start", $"too many steps with access to the worker's machine are running at once (limit: {MaxUsers})");
    }

    /// <summary>Returns a user to the pool. Call it after the user's last process has exited.</summary>
    internal void Return(StepUser user)
    {
        lock (_lock)
            _rentedIds.Remove(user.Id);
    }

    private static ImmutableArray<int> ReadLogReaderGroupIds()
    {
        if (!File.Exists("/etc/group"))
            return [];
        var entries = File.ReadLines("/etc/group")
            .Select(line => line.Split(':'))
            .Where(parts => parts.Length > 2 && LogReaderGroups.Contains(parts[0], StringComparer.Ordinal));
        return
        [
            .. entries
                .Select(parts => int.TryParse(parts[2], NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : -1)
                .Where(id => id > 0),
        ];
    }
}
