using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>A host on the command line of <c>host add</c>, written as <c>NAME</c>, <c>NAME=ADDRESS</c> or <c>NAME=ADDRESS:PORT</c>.</summary>
internal sealed record HostEndpoint(string Name, string Address, int Port)
{
    /// <summary>Parses and validates a host, so that nothing but an address reaches <c>ssh-keyscan</c>.</summary>
    internal static HostEndpoint Parse(string text, string user, string? defaultAddress, int defaultPort)
    {
        var parts = text.Split('=', 2);
        var (address, port) = parts is [_, var location] ? SplitPort(location, defaultPort) : (defaultAddress ?? text, defaultPort);
        var host = new InventoryHost { Name = parts[0], Address = address, Port = port, User = user, Environment = TargetEnvironment.Dev };
        return HostFieldDefinitions.Schema.Validate(host).FirstOrDefault() is ({ } field, var message)
            ? throw new CliFailureException(
                $"{text}: the {field} {message}. Write each host as NAME or NAME=ADDRESS[:PORT], and its user with --user.", ExitCodes.Usage)
            : new(host.Name, address, port);
    }

    // An IPv6 address needs brackets if a port follows it.
    private static (string Address, int Port) SplitPort(string location, int defaultPort)
    {
        var colon = location.LastIndexOf(':');
        var hasPort = colon >= 0 && (location.StartsWith('[') ? location[colon - 1] == ']' : location.Count(c => c == ':') == 1);
        var address = hasPort ? location[..colon] : location;
        var port = !hasPort ? defaultPort
            : int.TryParse(location.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
        return (address is ['[', .. var inner, ']'] ? inner : address, port);
    }
}
