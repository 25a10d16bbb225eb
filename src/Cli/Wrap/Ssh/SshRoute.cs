using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Hosts;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Cli.Wrap.Processes;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Installation.Processes;

namespace Cavra.Actors.Cli.Wrap.Ssh;

/// <summary>A destination as it was typed.</summary>
internal sealed record SshDestination(string Name, string? User, string? Port);

/// <summary>The settings with which the real ssh could reach another machine than the one that its destination names.</summary>
internal sealed partial record SshRoute(string? Jump, string? ProxyCommand, string? ControlPath)
{
    private static readonly TimeSpan ConfigTimeout = TimeSpan.FromSeconds(30);

    /// <exception cref="CliFailureException">The file of <c>-F</c> is invalid, or gives the host another address, port or user.</exception>
    internal static async Task<SshRoute> FindAsync(CallContext context, SshArguments arguments, SshDestination typed, InventoryHost host)
    {
        var route = new SshRoute(arguments.Jump, arguments.ProxyCommand, arguments.ControlPath);
        if (arguments.ConfigFile is null or "none" or "/dev/null")
            return route;

        var resolved = await ReadSettingsAsync(context, arguments.ConfigFile, typed);
        (string Name, string Own)[] expected = [("hostname", host.Address), ("port", host.Port.ToText()), ("user", host.User)];
        var different = Array.FindAll(expected, setting => !IsSame(setting.Name, setting.Own));
        var defaults = different.Length > 0 ? await ReadSettingsAsync(context, "none", typed) : resolved;
        foreach (var (name, own) in different)
        {
            // A file that sets an address also means the default port.
            if (IsSetByFile(name) || (name == "port" && IsSetByFile("hostname")))
            {
                throw new CliFailureException($"{arguments.ConfigFile} gives {typed.Name} the {name} {resolved[name].FirstOrDefault()}, but Cavra's "
                    + $"{host.Name} has {own}, so nothing was sent. To use Cavra's host, leave -F out.");
            }
        }

        return arguments.HasJump
            ? route
            : route with { Jump = resolved["proxyjump"].FirstOrDefault(), ProxyCommand = resolved["proxycommand"].FirstOrDefault() };

        bool IsSame(string name, string? value) => string.Equals(
            resolved[name].FirstOrDefault(), value, name == "hostname" ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal);

        bool IsSetByFile(string name) => !IsSame(name, defaults[name].FirstOrDefault());
    }

    /// <exception cref="CliFailureException">A proxy or an open connection decides where the call goes.</exception>
    internal void Check(CliContext console, InventoryHost host)
    {
        if (ProxyCommand is { } command && !PassesDestinationOn(command, host))
        {
            throw new CliFailureException(
                $"the ProxyCommand does not connect to %h and %p, so it may not lead to {host.Name}, and nothing was sent. Leave it out.");
        }

        // With a token such as %h, each destination has a socket of its own.
        if (ControlPath is { } socket && socket != "none" && !socket.Contains('%', StringComparison.Ordinal)
            && File.Exists(SshConfigFile.ExpandHome(console, socket)))
            throw new CliFailureException($"the open connection {socket} may not lead to {host.Name}, so nothing was sent. Leave it out.");
    }

    private static bool PassesDestinationOn(string command, InventoryHost host) => HostTokenRegex().Matches(command) is [_, ..] uses
        && uses.All(use => !use.Groups["port"].Success || use.Groups["port"].Value == host.Port.ToText());

    private static async Task<ILookup<string, string>> ReadSettingsAsync(CallContext context, string file, SshDestination typed)
    {
        var program = RealPrograms.Find(context.Console, "ssh")
            ?? throw new CliFailureException($"only the real ssh can read {file}, and it is not installed, so nothing was sent. Leave -F out.");
        string[] user = typed.User is null ? [] : ["-l", typed.User];
        string[] port = typed.Port is null ? [] : ["-p", typed.Port];
        var runner = new ProgramRunner(context.Api.CancellationToken, ConfigTimeout) { WorkingDirectory = context.Console.CurrentDirectory };
        var result = await runner.RunAsync([program, "-G", "-T", "-F", file, .. user, .. port, "--", typed.Name]);
        if (!result.IsSuccess)
            throw new CliFailureException($"ssh cannot use {file}, so nothing was sent: {result.Error.Trim()}");
        return result.Output.Split('\n').Select(line => line.Split(' ', 2)).Where(words => words.Length == 2)
            .ToLookup(words => words[0], words => words[1], StringComparer.Ordinal);
    }

    [GeneratedRegex(@"%[hn]\]?(?:[ :](?<port>\d+))?", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex HostTokenRegex();
}
