using System.CommandLine;
using System.CommandLine.Invocation;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Workers;

/// <summary>Implements <c>cavra worker token</c>, which asks the API for a join token or, on the server, signs one with the worker CA.</summary>
internal sealed class WorkerTokenCommand(CliContext context)
{
    private readonly Argument<string> _name = new("NAME") { Description = "Worker ID (letters, digits, dots, dashes and underscores)" };
    private readonly OutputOptions _output = new();

    private readonly Option<string> _environments = new("--env", "--environments")
    {
        Description = "Environments that the worker can serve, separated by commas: dev, staging, prod",
        Required = true,
        HelpName = "LIST",
    };

    private readonly Option<string?> _tenant = new("--tenant") { Description = "Tenant that the worker serves (default: yours)", HelpName = "TENANT" };

    private readonly Option<string?> _policy = new("--policy")
    {
        Description = "Policy that the worker enforces: local (default), team (also the team preset) or accepted (the server's active policy)",
        HelpName = "SOURCE",
    };

    private readonly Option<string?> _url = new("--worker-url")
    {
        Description = "URL at which the worker reaches the worker port (default: the server's own name)",
        HelpName = "URL",
    };

    internal Command Create()
    {
        var command = new Command("token", "Create a single-use token for `cavra worker join`\nOn the server, set CAVRA_DATA instead of logging in.")
        {
            _name, _environments, _tenant, _policy, _url,
        };
        _output.AddToCommand(command);
        var viaApi = (AsynchronousCommandLineAction)command.WithRawApiHandler(context, "admin", RequestTokenAsync).Action!;
        command.SetAction((parsed, cancellationToken) =>
            UsesDataDirectory(parsed) ? SignTokenAsync(parsed, cancellationToken) : viaApi.InvokeAsync(parsed, cancellationToken));
        return command;
    }

    /// <summary>Signs a token with the CA in a server's data directory. The server must have started at least once.</summary>
    /// <param name="workerUrl">The worker port as the worker reaches it, or null for the server's own name.</param>
    internal static async Task<WorkerJoinToken> CreateLocalTokenAsync(
        CliContext context, DataDirectory data, WorkerJoinGrant grant, Uri? workerUrl, CancellationToken cancellationToken)
    {
        if (grant.FindProblem() is { } problem) throw CliFailureException.WithCode("answer_invalid", problem, ExitCodes.Usage);
        using var authority = WorkerEnrollCommand.LoadWorkerAuthority(data) ?? throw CliFailureException.WithCode("worker_ca_unavailable",
            $"{data.Root} has no worker CA that you can read. Use sudo, and start the server to create one. With your own CA, issue the certificate from it.");
        var server = DevFile.ReadAll(data).FirstOrDefault();
        var localUrl = server is null ? null : WorkerJoinToken.ParseWorkerUrl(server.Agent);
        var host = server?.AgentHosts?.Split(',').OrderBy(h => h.Equals(Environment.MachineName, StringComparison.OrdinalIgnoreCase) ? 1
            : Uri.CheckHostName(h) == UriHostNameType.Dns ? 0 : 2).FirstOrDefault(h => h.Length > 0);
        workerUrl ??= localUrl is null
            ? throw CliFailureException.WithCode("api_unreachable", "the server is not running. Start it, or pass --worker-url.")
            : host is null ? localUrl : new UriBuilder(localUrl) { Host = host }.Uri;
        var trusted = await File.ReadAllTextAsync(data.WorkerCaCertificateFile, cancellationToken);
        var token = WorkerJoinToken.Create(authority, grant, workerUrl, trusted, context.Time.GetUtcNow());
        try
        {
            await WorkerCertificateClient.AnnounceTokenAsync(token, localUrl ?? workerUrl, cancellationToken);
        }
        catch (WorkerCertificateException e)
        {
            await context.Error.WriteLineAsync(TerminalTextEscaper.EscapeLine($"warning: the token is audited only when it is used: {e.Message}"));
        }

        return token;
    }

    private bool UsesDataDirectory(ParseResult parsed) =>
        context.GetVariable("CAVRA_DATA") is not null
        && ConnectionOptions.Read(parsed) is { Api: null, ContextName: null, Identity: null, Token: null }
        && (context.GetVariable("CAVRA_API") ?? context.GetVariable("CAVRA_CONTEXT") ?? context.GetVariable("CAVRA_TOKEN")) is null;

    private WorkerJoinGrant ReadGrant(ParseResult parsed, string tenant)
    {
        var environments = parsed.GetRequiredValue(_environments).Split(',', StringSplitOptions.TrimEntries).Distinct(StringComparer.Ordinal);
        var grant = new WorkerJoinGrant(
            parsed.GetRequiredValue(_name), tenant, string.Join(',', environments), parsed.GetValue(_policy) ?? WorkerJoinGrant.DefaultPolicy);
        return grant.FindProblem() is { } problem ? throw CliFailureException.WithCode("answer_invalid", problem, ExitCodes.Usage) : grant;
    }

    private Uri? ReadWorkerUrl(ParseResult parsed) => parsed.GetValue(_url) is not { } text ? null : WorkerJoinToken.ParseWorkerUrl(text)
        ?? throw CliFailureException.WithCode("answer_invalid",
            $"--worker-url: '{text}' is not a URL such as https://cavra.example:8443.", ExitCodes.Usage);

    private async Task<int> SignTokenAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var data = ApiConnectionSettings.FindDataDirectory(context);
        var tenant = parsed.GetValue(_tenant) ?? ApiConnectionSettings.FindDevFile(context) switch
        {
            { Tenant: { } configured } => configured,
            _ => throw CliFailureException.WithCode("answer_invalid",
                "specify the worker's tenant with --tenant. `cavra whoami` shows yours.", ExitCodes.Usage),
        };
        return PrintToken(parsed, await CreateLocalTokenAsync(context, data, ReadGrant(parsed, tenant), ReadWorkerUrl(parsed), cancellationToken));
    }

    private async Task<int> RequestTokenAsync(ApiCommandContext call)
    {
        var tenant = call.GetValue(_tenant);
        var url = ReadWorkerUrl(call.Parsed);
        var grant = ReadGrant(call.Parsed, tenant ?? "own");
        var response = await call.Client.WorkerTokens.PostAsync(new WorkerTokenRequest
        {
            WorkerId = grant.WorkerId,
            Environments = [.. grant.Environments.Split(',')],
            Policy = grant.Policy,
            Tenant = tenant,
            WorkerUrl = url?.AbsoluteUri,
        }, call.CancellationToken);
        return PrintToken(call.Parsed, WorkerJoinToken.Parse(response.Token)
            ?? throw CliFailureException.WithCode(ApiError.JoinTokenInvalid, "this CLI cannot read the server's token. Use the server's release."));
    }

    private int PrintToken(ParseResult parsed, WorkerJoinToken token)
    {
        var printer = _output.CreatePrinter(context, parsed);
        var output = new JoinTokenOutput(token.Text, token.Grant.WorkerId, token.WorkerUrl.GetLeftPart(UriPartial.Authority),
            WireTimeFormatter.FormatTimestamp(token.Credential.ExpiresAt));
        var exitCode = printer.PrintResponse(ApiValue.Serialize(output, WorkerJsonContext.Default.JoinTokenOutput), token.Text);
        printer.PrintStatus($"The token enrolls {token.Grant.WorkerId} ({token.Grant.Describe()}) at {token.WorkerUrl.Authority}, once, within an hour.");
        printer.PrintStatus(token.WorkerUrl.IsLoopback
            ? "Run `sudo cavra worker join` on the server and paste the token. For other machines, set CAVRA_AGENT_ADDRESS=0.0.0.0 on the server first."
            : "Run `sudo cavra worker join` on the worker's machine and paste the token.");
        return exitCode;
    }
}
