using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Wire;
using Duende.IdentityModel.Client;

namespace Cavra.Actors.Cli.Login;

/// <summary>Implements <c>cavra login</c>, which obtains tokens for a server and saves them as the current context.</summary>
internal sealed class LoginCommand(CliContext context)
{
    private const int MaxContextNameLength = 100;
    private const int MaxInputBytes = 64 << 10;
    private static readonly string[] OverridingVariables = ["CAVRA_API", "CAVRA_TOKEN", "CAVRA_CONTEXT", "CAVRA_DATA"];
    private readonly ContextStore _store = new(context);

    private readonly Argument<string?> _server = new("SERVER")
    {
        Description = "Server URL, such as cavra.example.com (default: CAVRA_API, or the server of the current context)",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private readonly Option<string?> _name = new("--context")
    {
        Description = "Name of the context to create or update (default: the server's host name)",
        HelpName = "NAME",
    };
    private readonly Option<bool> _device = new("--device")
    {
        Description = "Sign in with a one-time code on another device (the default when you use SSH or have no display)",
    };
    private readonly Option<bool> _browser = new("--browser") { Description = "Sign in with a browser on this machine" };
    private readonly Option<bool> _withToken = new("--with-token")
    {
        Description = "Read a token, such as a service account token, from standard input and save it instead of signing in",
    };
    private readonly Option<string?> _caFile = new("--ca-file")
    {
        Description = "PEM file with CA certificates to trust for the server and its identity provider. They are saved with the context.",
        HelpName = "FILE",
    };
    private readonly Option<bool> _allowHttp = new("--allow-http") { Description = "Allow logging in to a remote server that does not use HTTPS" };
    private readonly Option<bool> _allowSharedClient = new(ProviderConfirmation.OptionName)
    {
        Description = "Sign in without confirmation even if another saved server uses the same OAuth client ID",
    };

    internal static Command Create(CliContext context)
    {
        var login = new LoginCommand(context);
        var command = new Command(
            "login",
            "Log in to a Cavra server\n"
                + "You sign in in your browser. The login is saved as the current context and is refreshed automatically.")
        {
            login._server, login._name, login._device, login._browser, login._withToken, login._caFile, login._allowHttp, login._allowSharedClient,
        };
        command.Validators.Add(result =>
        {
            if (new[] { login._device, login._browser, login._withToken }.Count(result.GetValue) > 1)
                result.AddError("Specify only one of --device, --browser and --with-token.");
        });
        command.SetAction(login.ExecuteAsync);
        return command;
    }

    /// <summary>Renews an expired login in the middle of a command, which may continue only as the same person.</summary>
    internal async Task<SavedTokens> SignInAgainAsync(SavedContext expired, CancellationToken cancellationToken)
    {
        await context.Error.WriteLineAsync($"Your login to {ServerUrlParser.Format(expired.Server)} has expired. The command continues after you sign in.");
        var saved = await SignInAsync(parsed: null, new(expired.Name, expired.Server, expired.CaPem), cancellationToken);
        if (saved.User != expired.User || saved.Tenant != expired.Tenant)
            throw new LoginRequiredException(
                $"you signed in as {saved.User} instead of {expired.User}. To switch, run `{SavedLogin.FormatLoginCommand(context, expired)}`.");
        return await _store.UpdateAsync(list =>
        {
            if (list.Contexts.RemoveAll(c => c.Name == saved.Name && c.Server == saved.Server) > 0) list.Contexts.Add(saved);
            return Task.FromResult(saved.Tokens!);
        }, cancellationToken);
    }

    private async Task<int> ExecuteAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var (server, name) = await SelectServerAndNameAsync(parsed, cancellationToken);
        var target = new LoginTarget(name, server, ReadCaPem(parsed.GetValue(_caFile), name, server));
        var saved = parsed.GetValue(_withToken)
            ? await VerifyTokenAsync(target, null, new SavedTokens { Bearer = await ReadTokenAsync(cancellationToken) }, cancellationToken)
            : await SignInAsync(parsed, target, cancellationToken);
        await _store.UpdateAsync(list =>
        {
            list.Contexts.RemoveAll(c => c.Name == name);
            list.Contexts.Add(saved);
            return Task.FromResult(list.Current = name);
        }, cancellationToken);
        var printer = new CliOutputPrinter(context, isJson: false);
        printer.PrintLine($"Logged in to {ServerUrlParser.Format(server)} as {saved.User} (tenant {saved.Tenant}).");
        printer.PrintLine($"The current context is now {name}.");
        if (saved is { Client: not null, Tokens.Refresh: null })
            printer.PrintStatus("warning: the identity provider issued no refresh token, so you must log in again when the token expires. "
                + "Ask an admin to check CAVRA_CLI__SCOPE.");
        foreach (var variable in OverridingVariables.Where(v => context.GetVariable(v) is not null))
            printer.PrintStatus($"warning: {variable} is set and takes precedence over the current context.");
        return ExitCodes.Ok;
    }

    private async Task<(Uri Server, string Name)> SelectServerAndNameAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var list = _store.Read();
        var name = parsed.GetValue(_name);
        var address = parsed.GetValue(_server) ?? (list.Find(name) is null ? context.GetVariable("CAVRA_API") : null);
        if (address is null && list.Find(name ?? context.GetVariable("CAVRA_CONTEXT") ?? list.Current) is { } existing)
            return (existing.Server, existing.Name);
        var server = ServerUrlParser.ParseForLogin(address ?? await TerminalPrompt.AskOrFailAsync(
            context, "Server URL", $"specify the server, as in `{context.CommandName} login cavra.example.com`.", cancellationToken));
        var known = list.Contexts.Where(c => c.Server == server).OrderByDescending(c => c.Name == list.Current).FirstOrDefault();
        if (server is { Scheme: "http", IsLoopback: false } && !parsed.GetValue(_allowHttp) && known is null)
            throw new CliFailureException(
                $"{ServerUrlParser.Format(server)} does not use HTTPS, so your token would be sent unencrypted. Use HTTPS, or add --allow-http.",
                ExitCodes.Usage);
        name ??= known?.Name ?? server.Authority + server.AbsolutePath.TrimEnd('/');
        if (name is ContextStore.LocalContextName or { Length: 0 or > MaxContextNameLength } || name[0] == '-' || ShellQuoting.Quote(name) != name)
            throw new CliFailureException(
                $"'{name}' cannot be used as a context name. Use --context with a name such as prod or team-a.", ExitCodes.Usage);
        if (list.Find(name) is { } other && other.Server != server)
            throw new CliFailureException(
                $"context {name} already points to {ServerUrlParser.Format(other.Server)}. Choose another name with --context, or run "
                    + $"`{context.CommandName} context delete {ShellQuoting.Quote(name)}` first.",
                ExitCodes.Usage);
        return (server, name);
    }

    private string? ReadCaPem(string? file, string name, Uri server)
    {
        if (file is null)
        {
            var list = _store.Read();
            return list.Find(name)?.CaPem ?? list.FindCaPem(server);
        }
        try
        {
            return CertificateChainValidator.ReadCaFile(Path.GetFullPath(file, context.CurrentDirectory));
        }
        catch (InvalidDataException e)
        {
            throw new CliFailureException($"--ca-file {file} {e.Message}.", ExitCodes.Usage);
        }
    }

    private async Task<SavedContext> SignInAsync(ParseResult? parsed, LoginTarget target, CancellationToken cancellationToken)
    {
        bool IsSet(Option<bool> option) => parsed?.GetValue(option) == true;
        var provider = await ProviderDiscovery.DiscoverAsync(context, target.Server, target.CaPem, cancellationToken);
        await ProviderConfirmation.ConfirmAsync(
            context, _store.Read(), target.Server, provider.Client, IsSet(_allowSharedClient), cancellationToken);
        using var client = new OAuthClient(provider.Client, context.Time, target.CaPem);
        var useDevice = IsSet(_device)
            || (!IsSet(_browser) && provider.DeviceEndpoint is not null && !BrowserLauncher.IsAvailable(context.GetVariable));
        var response = useDevice
            ? await DeviceLoginFlow.RunAsync(context, provider, client, cancellationToken)
            : await BrowserLoginFlow.RunAsync(context, provider, client, cancellationToken);
        return await SelectTokenAsync(target, client, response, cancellationToken);
    }

    /// <summary>As in the console, falls back to the ID token if the server does not accept the access token.</summary>
    private static async Task<SavedContext> SelectTokenAsync(
        LoginTarget target, OAuthClient client, TokenResponse response, CancellationToken cancellationToken)
    {
        List<string> problems = [];
        var hasExpired = false;
        foreach (var useIdToken in new[] { false, true })
        {
            try
            {
                if (client.ReadTokens(response, useIdToken) is { } tokens)
                    return await VerifyTokenAsync(target, client.Settings, tokens, cancellationToken);
                problems.Add(OAuthClient.ExplainMissingToken(response, useIdToken));
            }
            catch (CliFailureException e) when (e.Code == ApiError.Unauthorized)
            {
                problems.Add(e.Message);
                hasExpired |= e.Details.ReadCause().Kind == CauseKinds.TokenExpired;
            }
        }
        var fallback = problems[1] == problems[0] || string.IsNullOrEmpty(response.IdentityToken)
            ? ""
            : $"\n  With the ID token instead, {problems[1]}";
        var advice = hasExpired
            ? "The token was just issued, so ask an admin to synchronize the clocks of the server and the identity provider."
            : "Ask an admin to check the server's identity provider settings.";
        throw new CliFailureException($"you signed in, but {problems[0]}{fallback}\n  {advice}");
    }

    /// <summary>Asks the server who the token belongs to, and returns the context to save.</summary>
    private static async Task<SavedContext> VerifyTokenAsync(
        LoginTarget target, OAuthClientSettings? client, SavedTokens tokens, CancellationToken cancellationToken)
    {
        using var api = new ApiClient(new ApiConnectionSettings(target.Server, tokens.Bearer) { CaPem = target.CaPem });
        try
        {
            var me = await api.Client.Me.GetAsync(cancellationToken);
            return new()
            {
                Name = target.Name,
                Server = target.Server,
                CaPem = target.CaPem,
                User = me.Subject,
                Tenant = me.Tenant,
                Client = client,
                Tokens = tokens,
            };
        }
        catch (CliFailureException e) when (e.Code == ApiError.Unauthorized)
        {
            var reason = ApiErrorTranslator.GetTokenRejectionReason(e.Details);
            throw new CliFailureException($"the server rejected the token{(reason.Length > 0 ? ": " + reason : ".")}") { Code = e.Code, Details = e.Details };
        }
    }

    private async Task<string> ReadTokenAsync(CancellationToken cancellationToken)
    {
        if (context.CanPrompt)
            throw new CliFailureException($"pipe the token to this command, as in `{context.CommandName} login SERVER --with-token < FILE`.", ExitCodes.Usage);
        var token = (await UserTextFileReader.ReadTextAsync(context, "-", MaxInputBytes, "64 KiB", cancellationToken)).Trim();
        if (token.Length > OAuthClient.MaxTokenLength)
            throw new CliFailureException(
                $"the token has {token.Length} characters, but the limit is {OAuthClient.MaxTokenLength}. Ask an admin to include fewer groups in it.",
                ExitCodes.Usage);
        return OAuthClient.IsValidBearerToken(token)
            ? token
            : throw new CliFailureException("standard input must contain exactly one token.", ExitCodes.Usage);
    }

    private sealed record LoginTarget(string Name, Uri Server, string? CaPem);
}
