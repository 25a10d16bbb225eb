using Cavra.Actors.Wire;

namespace Cavra.Actors.Storage.LocalServer;

/// <summary>
/// The operating system user that runs PostgreSQL. PostgreSQL refuses to run as root, so root switches to an unprivileged user.
/// </summary>
internal sealed record ServerIdentity(string UserName, int? UserId, int? GroupId)
{
    private static readonly string[] ToolDirectories = ["/usr/bin", "/bin", "/usr/sbin", "/sbin"];
    private static readonly TimeSpan ShortCommand = TimeSpan.FromSeconds(10);

    /// <summary>Whether commands must run as a user other than the current one.</summary>
    internal bool IsOther => UserId is not null;

    internal static ServerIdentity Current { get; } = new(Environment.UserName, null, null);

    /// <summary>Returns the current user. When running as root, returns <c>postgres</c> if that user exists, or else <c>nobody</c>.</summary>
    internal static ServerIdentity Resolve()
    {
        if (!Environment.IsPrivilegedProcess) return Current;
        var users = File.ReadLines("/etc/passwd").Select(line => line.Split(':')).Where(f => f.Length >= 4).ToList();
        foreach (var name in new[] { "postgres", "nobody" })
        {
            var found = users.Find(f => f[0] == name);
            if (found is not null)
                return new(name, int.Parse(found[2], CultureInfo.InvariantCulture), int.Parse(found[3], CultureInfo.InvariantCulture));
        }
        throw new StorageStartException(
            "server_user_missing",
            "PostgreSQL cannot run as root, and neither the user 'postgres' nor 'nobody' exists. Install postgresql-15, or start Cavra as a regular "
                + "user."
        );
    }

    /// <summary>Returns a command line that runs <paramref name="argv"/> as this user.</summary>
    internal IReadOnlyList<string> Wrap(params IReadOnlyList<string> argv)
    {
        if (!IsOther) return argv;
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
    internal async Task<bool> CanEnterAsync(string directory, CancellationToken cancellationToken)
        => (await ServerCommand.RunAsync(Wrap("test", "-x", directory), ShortCommand, cancellationToken)).Succeeded;

    /// <summary>Ensures that <paramref name="directory"/> exists, is owned by this user and is inaccessible to others.</summary>
    internal async Task ClaimDirectoryAsync(string directory, CancellationToken cancellationToken)
    {
        IReadOnlyList<string> owner = IsOther ? ["-o", $"{UserId}", "-g", $"{GroupId}"] : [];
        var made = await ServerCommand.RunAsync(["install", "-d", "-m", "0700", .. owner, directory], ShortCommand, cancellationToken);
        if (!made.Succeeded)
            throw new StorageStartException("data_directory_unusable", $"Cannot create {directory} for the user {UserName}: {made.Output}");
        // In a world-writable location, another user could have planted a symlink or their own directory. Verify the type, owner and mode.
        var stat = await ServerCommand.RunAsync(["stat", "-c", "%F|%U|%a", directory], ShortCommand, cancellationToken);
        if (stat.Output != $"directory|{UserName}|700")
            throw new StorageStartException(
                "data_directory_unusable",
                $"{directory} must be a directory owned by {UserName} with mode 0700, but is '{stat.Output}'. Remove it, or fix its owner and mode."
            );
    }

    private static string? FindTool(string name)
        => ToolDirectories.Select(d => Path.Combine(d, name)).FirstOrDefault(File.Exists);
}
