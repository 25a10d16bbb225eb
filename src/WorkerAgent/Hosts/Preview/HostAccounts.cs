namespace Cavra.Actors.WorkerAgent.Hosts.Preview;

/// <summary>A user on a host, with the settings that decide the owner and mode of new files.</summary>
internal sealed record HostUser(HostIdentity User, HostIdentity Group, string[] GroupIds, UnixFileMode Umask)
{
    internal bool IsRoot => User.Id == 0;

    internal bool CanUseGroup(HostIdentity group) => IsRoot || GroupIds.Contains(group.Id.ToString(CultureInfo.InvariantCulture));

    internal bool CanRead(HostFile file)
    {
        if (IsRoot || file.Mode is not { } mode)
            return true;
        if (file.User.Id == User.Id)
            return mode.HasFlag(UnixFileMode.UserRead);
        if (CanUseGroup(file.Group))
            return mode.HasFlag(UnixFileMode.GroupRead);
        return mode.HasFlag(UnixFileMode.OtherRead);
    }
}

/// <summary>The users, groups and tools that an inspection found on a host.</summary>
internal sealed class HostAccounts(HostReport report)
{
    private readonly string[] _host = report.GetLines("host").FirstOrDefault() ?? throw new PreviewException("the host's report is incomplete");

    internal HostUser Login => GetUser(null);

    /// <summary>The user who read the files.</summary>
    internal HostUser Reader => GetUser(report.GetValue("reader"));

    internal bool UsesUtf8 => _host[2].Contains("utf", StringComparison.OrdinalIgnoreCase);

    internal bool UsesBusyBox => _host[3] == "busybox";

    /// <param name="name">A name or an ID, or null for the login user.</param>
    internal HostUser GetUser(string? name)
    {
        var line = FindLine("user", name ?? _host[0]) ?? throw PreviewException.ForFailure($"the user {name}", "does not exist");
        // By default, sudo adds 022 to the login user's umask.
        var umask = (UnixFileMode)Convert.ToInt32(_host[1], 8) | (line[1] == _host[0] ? UnixFileMode.None : FileModes.WritableByOthers);
        if (report.GetLines("reader").FirstOrDefault() is [var reader, var readerUmask] && reader != _host[0] && line[1] != _host[0])
            umask = (UnixFileMode)Convert.ToInt32(readerUmask, 8);
        return new(ToIdentity(line), GetIdentity("group", line[2]), line[3].Split(' '), umask);
    }

    /// <param name="kind"><c>user</c> or <c>group</c>.</param>
    internal HostIdentity GetIdentity(string kind, string name)
    {
        if (FindLine(kind, name) is { } line)
            return ToIdentity(line);
        if (long.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var id))
            return new(id, name);
        throw PreviewException.ForFailure($"the {kind} {name}", "does not exist");
    }

    private static HostIdentity ToIdentity(string[] line) => new(HostReport.ParseNumber(line[1]), line[0]);

    private string[]? FindLine(string kind, string name) => report.GetLines(kind).FirstOrDefault(line => line[0] == name || line[1] == name);
}
