namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>
/// Users for steps that see the machine's processes, one for each at a time. Linux lets a process read another one's environment when both have the
/// same user, so such a step shares its user with nobody. They may read what the machine's log readers may.
/// </summary>
internal sealed class HostViewUsers(StepUser first)
{
    /// <summary>Numbers behind the steps' common one that nobody has (systemd, UIDS-GIDS): as many steps may see the machine at once.</summary>
    internal const int Most = 198;

    private static readonly string[] LogReaders = ["adm", "systemd-journal"];
    private readonly Lock _lock = new();
    private readonly HashSet<int> _taken = [];
    private readonly Lazy<ImmutableArray<int>> _groups = new(ReadGroups);

    /// <summary>A user of its own for one step.</summary>
    /// <exception cref="SandboxException">All are taken.</exception>
    internal StepUser Rent()
    {
        lock (_lock)
        {
            for (var id = first.Id + 1; id <= first.Id + Most; id++)
                if (_taken.Add(id))
                    return new StepUser(id) { Groups = _groups.Value };
        }

        throw new SandboxException("start", $"the limit of {Most} concurrent steps with access to this machine has been reached");
    }

    /// <summary>Its last process has ended.</summary>
    internal void Return(StepUser user)
    {
        lock (_lock)
            _taken.Remove(user.Id);
    }

    private static ImmutableArray<int> ReadGroups()
    {
        if (!File.Exists("/etc/group"))
            return [];
        var found = File.ReadLines("/etc/group")
            .Select(line => line.Split(':'))
            .Where(parts => parts.Length > 2 && LogReaders.Contains(parts[0], StringComparer.Ordinal));
        return
        [
            .. found
                .Select(parts => int.TryParse(parts[2], NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : -1)
                .Where(id => id > 0),
        ];
    }
}
