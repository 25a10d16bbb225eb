using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.VaultStandIn;

/// <summary>
/// A Vault stand-in for behavior that a single real Vault cannot simulate: virtual time, injected faults, standby redirects and a stalled
/// revocation queue. All other tests use a real Vault.
/// </summary>
public sealed class VaultServer : IAsyncDisposable
{
    public const string RoleId = "role-1234";
    public const string SecretId = "planted-secret-id-5678";
    public const string Jwt = "planted-jwt-9012";

    private readonly WebApplication _app;
    private readonly Dictionary<string, JsonObject> _kv = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private int _number;

    private VaultServer(WebApplication app, TimeProvider time) => (_app, _time) = (app, time);

    public Uri Address { get; private set; } = null!;

    /// <summary>The active tokens, keyed by token value.</summary>
    public ConcurrentDictionary<string, Token> Tokens { get; } = new(StringComparer.Ordinal);

    /// <summary>The active leases, keyed by lease ID.</summary>
    public ConcurrentDictionary<string, Lease> Leases { get; } = new(StringComparer.Ordinal);

    /// <summary>The received requests in order, formatted like <c>GET secret/data/app</c>.</summary>
    public ConcurrentQueue<string> Calls { get; } = new();

    /// <summary>The <c>default_ttl</c> of the database role.</summary>
    public int DatabaseTtlS { get; set; } = 300;

    /// <summary>The <c>max_ttl</c> of the database role. Renewals cannot extend a lease beyond this limit.</summary>
    public int DatabaseMaxTtlS { get; set; } = 3600;

    /// <summary>The <c>token_ttl</c> of the login role.</summary>
    public int TokenTtlS { get; set; } = 300;

    /// <summary>Whether the leases of a revoked token stay active. A real Vault responds before its queue has revoked those leases.</summary>
    public bool HoldsRevocationQueue { get; set; }

    /// <summary>When set, this server acts as a standby that cannot forward requests and redirects clients to this address.</summary>
    public Uri? ActiveNode { get; set; }

    /// <summary>
    /// Whether the role's policy grants <c>sys/leases/revoke</c>. Vault's default policy does not: it lets a token only renew leases and
    /// renew or revoke itself.
    /// </summary>
    public bool MayRevokeLeases { get; set; }

    /// <summary>
    /// Injects faults. Receives the request as <c>METHOD path</c> and returns an error status, or null to handle the request normally.
    /// </summary>
    public Func<string, int?>? Fault { get; set; }

    /// <summary>The error message of an injected fault.</summary>
    public string FaultReason { get; set; } = "injected fault";

    /// <summary>The number of renewals of each lease, keyed by lease ID.</summary>
    public ConcurrentDictionary<string, int> Renewals { get; } = new(StringComparer.Ordinal);

    /// <summary>Starts the stand-in on a free loopback port.</summary>
    /// <param name="time">The clock that determines when leases expire.</param>
    public static async Task<VaultServer> Start(TimeProvider? time = null)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var app = builder.Build();
        var vault = new VaultServer(app, time ?? TimeProvider.System);
        app.Run(vault.Serve);
        await app.StartAsync();
        vault.Address = new Uri(app.Urls.Single());
        return vault;
    }

    /// <summary>Stores a KV version 2 secret.</summary>
    public void Put(string path, string field, string value)
    {
        lock (_gate)
            _kv[path] = new JsonObject { [field] = value };
    }

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync(new CancellationToken(canceled: true));
        await _app.DisposeAsync();
    }

    private async Task Serve(HttpContext http)
    {
        var path = http.Request.Path.Value!["/v1/".Length..];
        var call = $"{http.Request.Method} {path}";
        Calls.Enqueue(call);
        if (ActiveNode is { } active)
        {
            http.Response.Redirect(new Uri(active, http.Request.Path.Value).AbsoluteUri, permanent: false, preserveMethod: true);
            return;
        }

        var body =
            http.Request.ContentLength is > 0 || http.Request.Headers.TransferEncoding.Count > 0
                ? (JsonObject)(await JsonNode.ParseAsync(http.Request.Body))!
                : null;
        var token = http.Request.Headers["X-Vault-Token"].FirstOrDefault();
        var request = new Request(Guid.NewGuid().ToString(), http.Request.Method, path, token, body);
        var (status, answer) = Fault?.Invoke(call) is { } fault ? (fault, Errors(FaultReason)) : Route(request);
        http.Response.StatusCode = status;
        if (answer is null)
            return;
        http.Response.ContentType = "application/json";
        await http.Response.WriteAsync(answer.ToJsonString());
    }

    private (int Status, JsonObject? Answer) Route(Request request)
    {
        switch (request.Method, request.Path)
        {
            case ("POST", "auth/approle/login"):
                return Text(request, "role_id") == RoleId && Text(request, "secret_id") == SecretId
                    ? Login(request)
                    : (400, Errors("invalid role or secret ID"));
            case ("POST", "auth/jwt/login"):
                return Text(request, "role") == "worker" && Text(request, "jwt") == Jwt ? Login(request) : (400, Errors("error validating token"));
            case ("POST", "auth/aws/login"):
                return Text(request, "role") == "worker" && Text(request, "iam_request_headers") is { Length: > 0 }
                    ? Login(request)
                    : (400, Errors("missing iam_http_request_method"));
        }

        return LiveToken(request) is { } token ? RouteWithToken(request, token) : (403, Errors("permission denied"));
    }

    private (int Status, JsonObject? Answer) RouteWithToken(Request request, Token token)
    {
        switch (request.Method, request.Path)
        {
            case ("PUT" or "POST", "sys/leases/renew"):
                return Renew(request);
            case ("PUT" or "POST", "sys/leases/revoke") when !MayRevokeLeases:
                return (403, Errors("1 error occurred:\n\t* permission denied\n\n"));
            case ("PUT" or "POST", "sys/leases/revoke"):
                // Like Vault, report success for a lease that does not exist.
                Leases.TryRemove(Text(request, "lease_id") ?? "", out _);
                return (204, null);
            case ("POST", "auth/token/renew-self"):
                return (200, Answer(request, auth: Auth(token, TokenTtlS)));
            case ("POST", "auth/token/revoke-self"):
                End(token);
                return (204, null);
        }

        if (request.Method == "GET" && request.Path.Split('/', 3) is ["secret", "data", var name])
            return Kv(request, name);
        return request.Method == "GET" && request.Path.Split('/') is ["database", "creds", var role]
            ? Database(request, token, role)
            : (404, Errors());
    }

    private (int Status, JsonObject? Answer) Login(Request request)
    {
        var token = new Token($"hvs.planted{Guid.NewGuid():N}", Guid.NewGuid().ToString("N"));
        Tokens[token.Value] = token;
        return (200, Answer(request, auth: Auth(token, TokenTtlS)));
    }

    private (int Status, JsonObject? Answer) Kv(Request request, string name)
    {
        lock (_gate)
            return _kv.TryGetValue(name, out var secret)
                ? (
                    200,
                    Answer(
                        request,
                        new JsonObject
                        {
                            ["data"] = secret.DeepClone(),
                            ["metadata"] = new JsonObject
                            {
                                ["version"] = 1,
                                ["destroyed"] = false,
                                ["created_time"] = "2026-01-01T00:00:00Z",
                            },
                        }
                    )
                )
                : (404, Errors());
    }

    private (int Status, JsonObject? Answer) Database(Request request, Token token, string role)
    {
        var id = $"database/creds/{role}/{Guid.NewGuid():N}";
        var now = _time.GetUtcNow();
        var length = Math.Min(DatabaseTtlS, DatabaseMaxTtlS);
        var lease = new Lease(id, $"v-approle-{role}-{Interlocked.Increment(ref _number)}", token.Accessor, now, now.AddSeconds(length));
        var password = $"planted-A1-{Guid.NewGuid():N}";
        Leases[lease.Id] = lease;
        return (200, Answer(request, new JsonObject { ["username"] = lease.User, ["password"] = password }, lease.Id, length));
    }

    /// <summary>
    /// Renews a lease. The increment is the new TTL from now, regardless of the remaining time. The lease cannot outlive the role's
    /// <c>max_ttl</c>, counted from its creation.
    /// </summary>
    private (int Status, JsonObject? Answer) Renew(Request request)
    {
        var id = Text(request, "lease_id") ?? "";
        var now = _time.GetUtcNow();
        if (!Leases.TryGetValue(id, out var lease))
            return (400, Errors("lease not found or lease is not renewable"));
        if (lease.Ends <= now)
        {
            Leases.TryRemove(id, out _);
            return (400, Errors("lease expired"));
        }

        Renewals.AddOrUpdate(id, 1, (_, count) => count + 1);
        var asked = request.Body!["increment"]?.GetValue<int>() is > 0 and var increment ? increment : DatabaseTtlS;
        var length = Math.Min(asked, (int)(lease.Began.AddSeconds(DatabaseMaxTtlS) - now).TotalSeconds);
        Leases[id] = lease with { Ends = now.AddSeconds(length) };
        return (200, new JsonObject { ["request_id"] = request.Id, ["lease_id"] = id, ["renewable"] = true, ["lease_duration"] = length });
    }

    private Token? LiveToken(Request request) => request.Token is { } value ? Tokens.GetValueOrDefault(value) : null;

    private void End(Token token)
    {
        Tokens.TryRemove(token.Value, out _);
        if (HoldsRevocationQueue)
            return;
        foreach (var lease in Leases.Values.Where(lease => lease.Accessor == token.Accessor))
            Leases.TryRemove(lease.Id, out _);
    }

    private static JsonObject Answer(Request request, JsonObject? data = null, string leaseId = "", int duration = 0, JsonObject? auth = null) =>
        new()
        {
            ["request_id"] = request.Id,
            ["lease_id"] = leaseId,
            ["renewable"] = leaseId.Length > 0,
            ["lease_duration"] = duration,
            ["data"] = data,
            ["wrap_info"] = null,
            ["warnings"] = null,
            ["auth"] = auth,
        };

    private static JsonObject Auth(Token token, int ttl) => new()
    {
        ["client_token"] = token.Value,
        ["accessor"] = token.Accessor,
        ["policies"] = new JsonArray("default", "worker"),
        ["token_policies"] = new JsonArray("default", "worker"),
        ["metadata"] = new JsonObject { ["role_name"] = "worker" },
        ["lease_duration"] = ttl,
        ["renewable"] = true,
        ["token_type"] = "service",
    };

    private static JsonObject Errors(params string[] errors) => new() { ["errors"] = new JsonArray([.. errors.Select(e => JsonValue.Create(e))]) };

    private static string? Text(Request request, string name) =>
        request.Body?[name] is JsonValue value && value.GetValueKind() == JsonValueKind.String ? value.GetValue<string>() : null;
}

public sealed record Request(string Id, string Method, string Path, string? Token, JsonObject? Body);

public sealed record Token(string Value, string Accessor);

public sealed record Lease(string Id, string User, string Accessor, DateTimeOffset Began, DateTimeOffset Ends);
