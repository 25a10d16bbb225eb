namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>What a host is to be.</summary>
/// <param name="Name">Its host name.</param>
/// <param name="Number">Last part of its address, 2 to 254.</param>
internal sealed record MachineSetup(string Name, int Number)
{
    /// <summary>Login shell of <c>deploy</c>.</summary>
    internal string Shell { get; init; } = "/bin/bash";

    /// <summary>How long the login shell waits before it runs a command.</summary>
    internal TimeSpan ShellDelay { get; init; }

    /// <summary>Text that the SSH server sends before the login; none when empty.</summary>
    internal string Banner { get; init; } = "";

    /// <summary>Line that the shell's start-up files print, as badly kept profiles do; none when empty.</summary>
    internal string ProfileOutput { get; init; } = "";

    /// <summary>What <c>/etc/sudoers</c> says; without sudo when empty.</summary>
    internal string Sudoers { get; init; } = "";

    /// <summary>What <c>/etc/doas.conf</c> says; without doas when empty.</summary>
    internal string Doas { get; init; } = "";

    /// <summary>Password of <c>deploy</c>, which only sudo asks for; none when empty.</summary>
    internal string Password { get; init; } = "";

    /// <summary>More lines of <c>sshd_config</c>.</summary>
    internal string Sshd { get; init; } = "";

    /// <summary>Whether the service <c>web</c> runs.</summary>
    internal bool HasWeb { get; init; }

    /// <summary>Folders that are small file systems of their own, full of old logs.</summary>
    internal ImmutableArray<string> FullDisks { get; init; } = [];

    /// <summary>More files by absolute path; they and their folders belong to <c>deploy</c>.</summary>
    internal ImmutableSortedDictionary<string, string> Files { get; init; } = ImmutableSortedDictionary<string, string>.Empty;
}

/// <summary>A host that runs, and how to log in.</summary>
/// <param name="Name">Its host name.</param>
/// <param name="Address">Its IP address.</param>
/// <param name="HostKey">Its public key, <c>TYPE BASE64</c>.</param>
/// <param name="KeyFile">Private key of <see cref="User"/>.</param>
internal sealed record Machine(string Name, string Address, string HostKey, string KeyFile)
{
    /// <summary>Account that may log in.</summary>
    internal const string User = "deploy";

    /// <summary>Port of the SSH server.</summary>
    internal const int Port = 22;
}
