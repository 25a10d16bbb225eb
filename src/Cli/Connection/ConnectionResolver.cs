using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Login;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Connection;

/// <summary>The values of <c>--api</c>, <c>--token</c>, <c>--as</c> and <c>--context</c>.</summary>
internal sealed record ConnectionArguments(string? Api, string? Token, string? Identity, string? ContextName);

/// <summary>
/// Selects the server and token for a command. Options take precedence over environment variables, which take precedence over the current
/// context. Saved tokens and development tokens are sent only to the server that they were issued for.
/// </summary>
/// <param name="defaultIdentity">The development identity to use if <c>--as</c> is not specified.</param>
internal sealed class ConnectionResolver(CliContext context, ConnectionArguments arguments, string defaultIdentity)
{
    private readonly ContextStore _store = new(context);

    // Both are read on demand, so that a script that sets CAVRA_API and CAVRA_TOKEN depends on neither.
    private SavedContextList SavedContexts => field ??= _store.Read();

    private List<DevFile> DevFiles => field ??= ApiConnectionSettings.FindDevFiles(context);

    /// <exception cref="CliFailureException">No server or no token is configured.</exception>
    internal ApiConnectionSettings Resolve()
    {
        var (server, selected) = SelectServer();
        if (arguments.Identity is null)
        {
            if (arguments.Token is { } token) return new(server, token) { TokenOrigin = "--token", CaPem = FindCaPem(server, selected) };
            // CAVRA_TOKEN belongs to the server in the environment, not to one that --context selects.
            if (arguments.ContextName is null && context.GetVariable("CAVRA_TOKEN") is { } variable && FindOtherTokenServer(server) is null)
                return new(server, variable) { TokenOrigin = "CAVRA_TOKEN", CaPem = FindCaPem(server, selected) };
            var isLocal = (arguments.ContextName ?? context.GetVariable("CAVRA_CONTEXT")) == ContextStore.LocalContextName;
            if ((selected ?? (isLocal ? null : SavedContexts.FindLoginForServer(server))) is { } saved) return UseSavedLogin(saved);
        }
        return UseDevelopmentToken(server);
    }

    /// <summary>Returns the server, and the saved context if one selected the server.</summary>
    internal (Uri Server, SavedContext? Context) SelectServer()
    {
        if (arguments.ContextName is { } name)
        {
            var selected = SelectContext(name);
            if (arguments.Api is { } api && ServerUrlParser.Parse(api) != selected.Server)
                throw new CliFailureException(
                    $"context {name} points to {ServerUrlParser.Format(selected.Server)}, not to {api}. Specify either --context or --api.", ExitCodes.Usage);
            return selected;
        }
        if ((arguments.Api ?? context.GetVariable("CAVRA_API")) is { } address) return (ServerUrlParser.Parse(address), null);
        if (arguments.Identity is not null) return SelectContext(ContextStore.LocalContextName);
        if (context.GetVariable("CAVRA_CONTEXT") is { } variable) return SelectContext(variable);
        // A data directory selects the local instance even if it is stopped, so that a command for it cannot reach production instead.
        // A token without a server refers to the local instance if one is running.
        var isLocal = context.GetVariable("CAVRA_DATA") is not null
            || ((arguments.Token ?? context.GetVariable("CAVRA_TOKEN")) is not null && DevFiles.Count > 0);
        return SelectContext((isLocal ? null : SavedContexts.Current) ?? ContextStore.LocalContextName);
    }

    /// <summary>
    /// Returns the variable that ties <c>CAVRA_TOKEN</c> to a server other than the one in <c>--api</c>, or null if there is none. If the
    /// environment names no server, the token is meant for <c>--api</c>.
    /// </summary>
    private string? FindOtherTokenServer(Uri server)
    {
        if (arguments.Api is null) return null;
        if (context.GetVariable("CAVRA_API") is { } address) return IsSameInstallation(address, server) ? null : "CAVRA_API";
        if (context.GetVariable("CAVRA_CONTEXT") is not { } name) return null;
        var selected = name == ContextStore.LocalContextName
            ? DevFiles.FirstOrDefault()?.Api
            : SavedContexts.Contexts.Find(c => c.Name == name)?.Server.AbsoluteUri;
        return selected is not null && IsSameInstallation(selected, server) ? null : "CAVRA_CONTEXT";
    }

    private string? FindCaPem(Uri server, SavedContext? selected)
    {
        try
        {
            return selected is not null || server.Scheme != "https" ? selected?.CaPem : SavedContexts.FindCaPem(server);
        }
        catch (Exception e) when (e is CliFailureException or IOException or UnauthorizedAccessException)
        {
            // A script that supplies the server and the token must work even if the saved contexts are unreadable.
            return null;
        }
    }

    private bool IsSameInstallation(string address, Uri server) =>
        IsSameServer(address, server)
        || (Uri.TryCreate(address, UriKind.Absolute, out var other)
            && DevFiles.Exists(d => IsSameServer(d.Api, server)) && DevFiles.Exists(d => IsSameServer(d.Api, other)));

    private static bool IsSameServer(string address, Uri server) =>
        Uri.TryCreate(address, UriKind.Absolute, out var other)
        && (other.Scheme, other.Port, other.AbsolutePath.TrimEnd('/')) == (server.Scheme, server.Port, server.AbsolutePath.TrimEnd('/'))
        && (other.Host == server.Host || (IsLocalhost(other) && IsLocalhost(server)));

    private static bool IsLocalhost(Uri server) => server.Host is "localhost" or "127.0.0.1" or "[::1]";

    private (Uri Server, SavedContext? Context) SelectContext(string name)
    {
        if (name != ContextStore.LocalContextName)
        {
            var saved = _store.GetRequired(SavedContexts, name);
            return (saved.Server, saved);
        }
        if (DevFiles is [var local, ..]) return (ServerUrlParser.Parse(local.Api), null);
        if (IsLocalInstanceStarting())
            throw new ApiUnreachableException($"Cavra is starting. Try again when `{context.CommandName} up` reports that it is running.");
        if (arguments.Identity is null && context.GetVariable("CAVRA_DATA") is { } data)
            throw new ApiUnreachableException(
                $"no server is configured: CAVRA_DATA is set to {data}, but no development instance is running there. Start one with "
                    + $"`{context.CommandName} up`, or select a server with --context or --api.");
        throw new ApiUnreachableException(arguments.Identity is null
            ? $"no server is configured. Log in with `{context.CommandName} login SERVER`, or start a local instance with `{context.CommandName} up`."
            : $"--as requires a local development instance, but none is running. Start one with `{context.CommandName} up`.");
    }

    private bool IsLocalInstanceStarting()
    {
        var data = ApiConnectionSettings.FindDataDirectory(context);
        return OperatingSystem.IsLinux() && !File.Exists(data.DevFilePath) && File.Exists(data.PidsFilePath)
            && PidsFile.Read(data.PidsFilePath) is { } pids && ProcessOwnershipChecker.IsInstanceSupervisor(data, pids.Up);
    }

    private ApiConnectionSettings UseSavedLogin(SavedContext saved) => saved.Tokens is { } tokens
        ? new(saved.Server, tokens.Bearer) { Login = new SavedLogin(context, saved, tokens), TokenOrigin = "context " + saved.Name, CaPem = saved.CaPem }
        : throw new LoginRequiredException(
            $"you are not logged in to {ServerUrlParser.Format(saved.Server)}. Run `{SavedLogin.FormatLoginCommand(context, saved)}`.");

    private ApiConnectionSettings UseDevelopmentToken(Uri server)
    {
        var address = ServerUrlParser.Format(server);
        var devFile = DevFiles.Find(d => d.Tokens.Count > 0 && Uri.TryCreate(d.Api.TrimEnd('/'), UriKind.Absolute, out var uri) && uri == server)
            ?? throw new CliFailureException(
                arguments.Identity is not null ? $"no token for {address}: --as works only with a local development instance."
                : context.GetVariable("CAVRA_TOKEN") is not null && FindOtherTokenServer(server) is { } variable
                    ? $"no token for {address}: CAVRA_TOKEN is sent only to the server in {variable}. To use it for this server, set "
                        + $"CAVRA_API={ShellQuoting.Quote(address)}. Otherwise, run `{context.CommandName} login {ShellQuoting.Quote(address)}`."
                    : $"no token for {address}. Run `{context.CommandName} login {ShellQuoting.Quote(address)}`, or set CAVRA_TOKEN.",
                ExitCodes.Usage);
        var identity = arguments.Identity ?? defaultIdentity;
        return devFile.Tokens.TryGetValue(identity, out var token)
            ? new(server, token) { TokenOrigin = "local development instance", IsDevelopment = true }
            : throw new CliFailureException(
                $"unknown development identity '{identity}'. Available identities: {string.Join(", ", devFile.Tokens.Keys)}.", ExitCodes.Usage);
    }
}
