using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.Releases.Replay;

/// <summary>The parts of a response that must not change between releases.</summary>
/// <param name="Fields">The fields that an error names, in order.</param>
/// <param name="UnknownFields">Those of the fields that the server does not know.</param>
internal sealed record ReplayOutcome(int Status, string? Code, string[] Fields, string[] UnknownFields)
{
    public override string ToString() => $"{Status} {Code} {string.Join(',', Fields.Select(field => field[..Math.Min(field.Length, 60)]))}".TrimEnd();
}

/// <summary>A server of one build. It has no connected worker, so it executes no command.</summary>
internal sealed partial class ReplayServer : IAsyncDisposable
{
    public const string WorkerId = "local-1";

    private readonly RunningInstallation _installation;
    private readonly DevelopmentTokenIssuer _issuer;
    private readonly HttpClient _api;
    private readonly HttpClient _workerPort;
    private readonly Dictionary<string, string> _tokens = [];
    private readonly Dictionary<(string? Tenant, string RecordedId), long> _runs = [];

    private ReplayServer(RunningInstallation installation)
    {
        _installation = installation;
        _issuer = DevelopmentTokenIssuer.LoadOrCreate(installation.Data);
#pragma warning disable CA2000 // The clients own their handlers.
        _api = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false }) { BaseAddress = new(installation.Dev.Api) };
        _workerPort = new(CreateWorkerHandler(installation.Data.GetWorkerDirectory(WorkerId))) { BaseAddress = new(installation.Dev.Agent) };
#pragma warning restore CA2000
    }

    public static async Task<ReplayServer> StartAsync(string programs) => new(await RunningInstallation.StartAsync(
        programs, Directory.CreateTempSubdirectory("cavra-").FullName, workerCount: 1, startedWorkerCount: 0, new Dictionary<string, string>
        {
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath,
            ["CAVRA_API__RATE_LIMIT"] = "100000",
            ["CAVRA_API__BURST"] = "100000",
            ["CAVRA_BENCH_NOOP_EXECUTOR"] = "true",
        }));

    public static async Task<long?> ReadCreatedRunAsync(HttpResponseMessage response)
    {
        if (response.StatusCode != HttpStatusCode.Created || response.Content.Headers.ContentType?.MediaType != "application/json")
            return null;
        var created = JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
        var id = created["session_id"] ?? created["investigation_id"];
        return id?.GetValueKind() == JsonValueKind.Number ? (long)id : null;
    }

    public Task<string> GetDocumentAsync() => _api.GetStringAsync(new Uri("/openapi/v1.json", UriKind.Relative));

    public async Task<ReplayOutcome> SendAsync(ReplayRequest request)
    {
        var tenant = request.Caller?.Tenant;
        // A run that this tenant did not create gets an ID that no run has.
        var target = RunIdPattern().Replace(request.Target, id => $"{_runs.GetValueOrDefault((tenant, id.Value), 999_999_999)}");
        using var message = new HttpRequestMessage(new(request.Method), target);
        if (request.Body is not null) message.Content = new ByteArrayContent(request.Body);
        if (request.ContentType is not null) message.Content?.Headers.TryAddWithoutValidation("Content-Type", request.ContentType);
        if (request.Caller is not null) message.Headers.Authorization = new("Bearer", GetToken(request.Caller));
        foreach (var (name, value) in request.Headers) message.Headers.TryAddWithoutValidation(name, value);

        var client = target.StartsWith("/api/v1/agent/", StringComparison.Ordinal) ? _workerPort : _api;
        using var response = await client.SendAsync(message, HttpCompletionOption.ResponseHeadersRead);
        if (request.CreatedRun is { } recorded && await ReadCreatedRunAsync(response) is { } created)
            _runs[(tenant, $"{recorded}")] = created;
        return await ReadOutcomeAsync(response);
    }

    public async ValueTask DisposeAsync()
    {
        _api.Dispose();
        _workerPort.Dispose();
        _issuer.Dispose();
        await _installation.DisposeAsync();
    }

    private static async Task<ReplayOutcome> ReadOutcomeAsync(HttpResponseMessage response)
    {
        var status = (int)response.StatusCode;
        if (status < 400 || await response.Content.ReadAsStringAsync() is not ['{', ..] text)
            return new(status, null, [], []);

        var problem = JsonNode.Parse(text)!;
        var errors = problem["errors"]?.AsObject().ToDictionary(error => error.Key, error => error.Value!.ToJsonString()) ?? [];
        // The assurance API has no list of errors. Its message starts with the field.
        if (status == 400 && problem["errors"] is null && (string?)problem["detail"] is { } detail)
            errors[detail.Split(' ')[0]] = detail;
        var unknown = errors.Where(error => UnknownFieldPattern().IsMatch(error.Value)).Select(error => error.Key);
        return new(status, (string?)problem["code"], [.. errors.Keys.Order(StringComparer.Ordinal)], [.. unknown]);
    }

    private static SocketsHttpHandler CreateWorkerHandler(string folder)
    {
        var handler = new SocketsHttpHandler();
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.ImportFromPemFile(Path.Combine(folder, "ca.crt"));
        handler.SslOptions.CertificateChainPolicy = policy;
        handler.SslOptions.ClientCertificates = [X509Certificate2.CreateFromPemFile($"{folder}/worker.crt", $"{folder}/worker.key")];
        return handler;
    }

    private string GetToken(ReplayCaller caller)
    {
        var key = JsonSerializer.Serialize(caller);
        if (_tokens.TryGetValue(key, out var token))
            return token;
        var claims = new DevelopmentTokenRequest { Subject = caller.Sub, Tenant = caller.Tenant, Roles = caller.Roles, Owner = caller.Owner };
        return _tokens[key] = _issuer.CreateToken(claims, TimeProvider.System);
    }

    [GeneratedRegex("(?<=/executions/|/investigations/|/sessions/)[1-9][0-9]{0,8}(?=$|[/?])", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex RunIdPattern();

    [GeneratedRegex("nown (field|parameter)|takes no parameters", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex UnknownFieldPattern();
}
