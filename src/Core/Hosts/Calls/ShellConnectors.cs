namespace Cavra.Actors.Hosts.Calls;

/// <summary>The step connectors that run a step's command as a program or shell script, so that its text shows what it does.</summary>
internal static class ShellConnectors
{
    public const string Command = "command";
    public const string Host = "host";
    public const string Ssh = "ssh";

    /// <param name="name">A connector's name, or null for the default connector.</param>
    public static bool Contains(string? name) => name is null or Command or Host or Ssh;
}
