using Cavra.Actors.Wire;

namespace Cavra.Actors.Storage.LocalServer;

/// <summary>
/// The operating system user that runs PostgreSQL. PostgreSQL refuses to run as root, so root switches to an unprivileged user.
/// </summary>
internal sealed record PostgresOsUser(string UserName, int? UserId, int? GroupId)
{
    private static readonly string[] ToolDirectories = ["/usr/bin", "/bin", "/usr/sbin", "/sbin"];
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Whether commands must run as a user other than the current one.</summary>
    internal bool RequiresUserSwitch => UserId is not null;

    internal static PostgresOsUser Current { get; } = new(Environment.UserName, null, null);

    /// <summary>Returns the current user. When running as root, returns <c>postgres</c> if that user exists, or else <c>nobody</c>.</summary>
    internal static PostgresOsUser ResolveUser()
    {
        if (!Environment.IsPrivilegedProcess) return Current;
        var users = File.ReadLines("/etc/passwd").Select(line => line.Split(':')).Where(f => f.Length >= 4).ToList();
        foreach (var name in new[] { "postgres", "nobody" })
        {
            var entry = users.Find(f => f[0] == name);
            if (entry is not null)
                return new(name, int.Parse(entry[2], CultureInfo.InvariantCulture), int.Parse(entry[3], CultureInfo.InvariantCulture));
        }
        throw new StorageStartException(
            "server_user_missing",
            "PostgreSQL cannot run as root, and neither the user 'postgres' nor 'nobody' exists. Install postgresql, or start Cavra as a regular "
                + "user."
        );
    }

    /// <summary>Returns a command line that runs <paramref name="argv"/> as this user.</summary>
    internal IReadOnlyList<string> BuildCommandLine(params IReadOnlyList<string> argv)
    {
        if (!RequiresUserSwitch) return argv;
        if (FindTool("setpriv") is { } setpriv)
            return [setpriv, $"--reuid={UserId}", $"--regid={GroupId}", "--clear-groups", "--", .. argv];
        if (FindTool("runuser") is { } runuser)
            return [runuser, "-u", UserName, "--", .. argv];
        if (FindTool("su") is { } su)
            return [su, UserName, "-s", "/bin/sh", "-c", ShellQuoting.FormatCommand(argv)];
        throw new StorageStartException(
            "server_user_missing",
            "Cavra was started as root and needs setpriv, runuser or su to run PostgreSQL as another user. Install util-linux."
        );
    }

    /// <summary>Returns whether this user can enter <paramref name="directory"/>. Tests real access, so ACLs are taken into account.</summary>
    internal async Task<bool> CanEnterDirectoryAsync(string directory, CancellationToken cancellationToken)
        => (await PostgresTools.RunToolAsync(BuildCommandLine("test", "-x", directory), CommandTimeout, cancellationToken)).Succeeded;

    /// <summary>Ensures that <paramref name="directory"/> exists, is owned by this user and is inaccessible to others.</summary>
    internal async Task EnsurePrivateDirectoryAsync(string directory, CancellationToken cancellationToken)
    {
        IReadOnlyList<string> ownerArguments = RequiresUserSwitch ? ["-o", $"{UserId}", "-g", $"{GroupId}"] : [];
        var result = await PostgresTools.RunToolAsync(
            ["install", "-d", "-m", "0700", .. ownerArguments, directory], CommandTimeout, cancellationToken);
        if (!result.Succeeded)
            throw new StorageStartException("data_directory_unusable", $"Cannot create {directory} for the user {UserName}: {result.Output}");
        // In a world-writable location, another user could have planted a symlink or their own directory. Verify the type, owner and mode.
        var stat = await PostgresTools.RunToolAsync(["stat", "-c", "%F|%U|%a", directory], CommandTimeout, cancellationToken);
        if (stat.Output != $"directory|{UserName}|700")
            throw new StorageStartException(
                "data_directory_unusable",
                $"{directory} must be a directory owned by {UserName} with mode 0700, but is '{stat.Output}'. Remove it, or fix its owner and mode."
            );
    }

    private static string? FindTool(string name)
        => ToolDirectories.Select(d => Path.Combine(d, name)).FirstOrDefault(File.Exists);
}
