using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Wrap.Ssh;

/// <summary>Maps a destination of ssh or scp to exactly one host of the inventory.</summary>
internal static class HostMapper
{
    private const int MaxListedNames = 10;

    /// <param name="destination"><c>[USER@]NAME</c>, <c>[USER@]ADDRESS</c>, or either as an <c>ssh://</c> URL.</param>
    /// <exception cref="CliFailureException">No host or several match, or the call asks for another login or machine.</exception>
    internal static async Task<InventoryHost> FindAsync(CallContext context, string destination, SshArguments arguments)
    {
        var call = context.Api;
        var (user, name, port) = Split(destination);
        user = arguments.User ?? user;
        port = arguments.Port ?? port;
        var host = await FindByNameAsync(call, name) ?? await FindByAddressAsync(call, name, user, port, arguments.HasJump);
        if (port is not null && port != host.Port.ToText())
            throw new CliFailureException($"Cavra reaches {host.Name} on port {host.Port}, not {port}, so nothing was sent. Leave the port out.");
        if (user is not null && user != host.User)
        {
            throw new CliFailureException(
                $"Cavra logs in to {host.Name} as {host.User}, not {user}, so nothing was sent. Leave the user out, and use sudo in the command.");
        }

        var route = await SshRoute.FindAsync(context, arguments, new(name, user, port), host);
        route.Check(context.Console, host);
        await CheckJumpAsync(call, route.Jump, host);
        return host;
    }

    /// <summary>A caller may need a jump host that workers do not. But behind one of another network, the name means another machine.</summary>
    private static async Task CheckJumpAsync(ApiCommandContext call, string? jump, InventoryHost host)
    {
        if (jump is null || await FindByNameAsync(call, Split(jump.Split(',')[^1]).Name.Split(':')[0]) is not { } last || last.Name == host.JumpHost)
            return;
        if (host.JumpHost.Length > 0 || last.Environment != host.Environment)
            throw new CliFailureException($"Cavra does not reach {host.Name} through {last.Name}, so nothing was sent. Leave the jump host out.");
    }

    private static (string? User, string Name, string? Port) Split(string destination)
    {
        if (destination.StartsWith("ssh://", StringComparison.Ordinal) && Uri.TryCreate(destination, UriKind.Absolute, out var url))
        {
            var port = url.Port > 0 ? url.Port.ToString(CultureInfo.InvariantCulture) : null;
            return (url.UserInfo.Length > 0 ? url.UserInfo : null, url.Host.Trim('[', ']'), port);
        }

        var at = destination.LastIndexOf('@');
        return (at < 0 ? null : destination[..at], destination[(at + 1)..].Trim('[', ']'), null);
    }

    private static async Task<InventoryHost?> FindByNameAsync(ApiCommandContext call, string name)
    {
        if (name is not [not '.', ..] || !name.All(character => char.IsAsciiLetterOrDigit(character) || character is '-' or '_' or '.'))
            return null;
        try
        {
            var host = await call.Client.Hosts[name].GetAsync(call.CancellationToken);
            return host.Name == name ? host : null;
        }
        catch (CliFailureException error) when (error.Code == ApiError.NotFound)
        {
            return null;
        }
    }

    private static async Task<InventoryHost> FindByAddressAsync(ApiCommandContext call, string address, string? user, string? port, bool hasJump)
    {
        var hosts = address.Length == 0 || hasJump ? [] : await call.Client.Hosts.ListAsync(new() { Text = address }, call.CancellationToken)
            .Where(host => host.Address.Equals(address, StringComparison.OrdinalIgnoreCase)).ToListAsync(call.CancellationToken);
        var matches = hosts.FindAll(host => (port is null || host.Port.ToText() == port) && (user is null || host.User == user));
        if ((matches.Count > 0 ? matches : hosts) is [var only])
            return only;
        if (hosts.Count > 0)
            throw new CliFailureException($"{address} is the address of several hosts, so nothing was sent. Use a name: {FormatNames(hosts)}");

        var known = (await call.Client.Hosts.GetAsync(new() { Limit = MaxListedNames }, call.CancellationToken)).Items;
        var kind = hasJump ? "name" : "name or address";
        throw new CliFailureException(
            $"no host has the {kind} '{address}', so nothing was sent. `{CliExecutable.Name} host list` shows the hosts, such as: {FormatNames(known)}");
    }

    private static string FormatNames(IEnumerable<InventoryHost> hosts) => string.Join(", ", hosts.Take(MaxListedNames).Select(host => host.Name));
}
