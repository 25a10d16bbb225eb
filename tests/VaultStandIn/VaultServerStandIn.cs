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
public sealed class VaultServerStandIn : IAsyncDisposable
{
    public const string RoleId = "role-1234";
    public const string SecretId = "planted-secret-id-5678";
    public const string Jwt = "planted-jwt-9012";

    private readonly WebApplication _app;
    private readonly Dictionary<string, JsonObject> _kvSecrets = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();
    private readonly TimeProvider _time;
    private int _databaseUserCount;

    private VaultServerStandIn(WebApplication app, TimeProvider time) => (_app, _time) = (app, time);

    public Uri Address { get; private set; } = null!;

    /// <summary>The active tokens, keyed by token value.</summary>
    public ConcurrentDictionary<string, VaultStandInToken> Tokens { get; } = new(StringComparer.Ordinal);

    /// <summary>The active leases, keyed by lease ID.</summary>
    public ConcurrentDictionary<string, VaultStandInLease> Leases { get; } = new(StringComparer.Ordinal);

    /// <summary>The received requests in order, formatted like <c>GET secret/data/app</c>.</summary>
    public ConcurrentQueue<string> Calls { get; } = new();

    /// <summary>The <c>default_ttl</c> of the database role.</summary>
    public int DatabaseTtlSeconds { get; set; } = 300;

    /// <summary>The <c>max_ttl</c> of the database role. Renewals cannot extend a lease beyond this limit.</summary>
    public int DatabaseMaxTtlSeconds { get; set; } = 3600;

    /// <summary>The <c>token_ttl</c> of the login role.</summary>
    public int TokenTtlSeconds { get; set; } = 300;

    /// <summary>Whether the leases of a revoked token stay active. A real Vault responds before its queue has revoked those leases.</summary>
    public bool IsRevocationQueueStalled { get; set; }

    /// <summary>When set, this server acts as a standby that cannot forward requests and redirects clients to this address.</summary>
    public Uri? ActiveNode { get; set; }

    /// <summary>
    /// Whether the role's policy grants <c>sys/leases/revoke</c>. Vault's default policy does not: it lets a token only renew leases and
    /// renew or revoke itself.
    /// </summary>
    public bool CanRevokeLeases { get; set; }

    /// <summary>
    /// Injects faults. Receives the request as <c>METHOD path</c> and returns an error status, or null to handle the request normally.
    /// </summary>
    public Func<string, int?>? FaultInjector { get; set; }

    /// <summary>The error message of an injected fault.</summary>
    public string FaultReason { get; set; } = "injected fault";

    /// <summary>The number of renewals of each lease, keyed by lease ID.</summary>
    public ConcurrentDictionary<string, int> RenewalCounts { get; } = new(StringComparer.Ordinal);

    /// <summary>Starts the stand-in on a free loopback port.</summary>
    /// <param name="time">The clock that determines when leases expire.</param>
    public static async Task<VaultServerStandIn> StartAsync(TimeProvider? time = null)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var app = builder.Build();
        var vault = new VaultServerStandIn(app, time ?? TimeProvider.System);
        app.Run(vault.HandleRequestAsync);
        await app.StartAsync();
        vault.Address = new Uri(app.Urls.Single());
        return vault;
    }

    /// <summary>Stores a KV version 2 secret.</summary>
    public void PutKvSecret(string path, string field, string value)
    {
        lock (_lock)
            _kvSecrets[path] = new JsonObject { [field] = value };
    }

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync(new CancellationToken(canceled: true));
        await _app.DisposeAsync();
    }

    private async Task HandleRequestAsync(HttpContext http)
    {
        var path = http.Request.Path.Value!["/v1/".Length..];
        var call = $"{http.Request.Method} {path}";
        Calls.Enqueue(call);
        if (ActiveNode is { } active)
        {
            http.Response.Redirect(new Uri(active, http.Request.Path.Value).AbsoluteUri, permanent: false, preserveMethod: true);
            return;
        }

        // As in Vault Enterprise, the health endpoint exists only in the root namespace.
        if (path == "sys/health" && http.Request.Headers.ContainsKey("X-Vault-Namespace"))
        {
            http.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        var body =
            http.Request.ContentLength is > 0 || http.Request.Headers.TransferEncoding.Count > 0
                ? (JsonObject)(await JsonNode.ParseAsync(http.Request.Body))!
                : null;
        var token = http.Request.Headers["X-Vault-Token"].FirstOrDefault();
        var request = new VaultStandInRequest(Guid.NewGuid().ToString(), http.Request.Method, path, token, body);
        var (status, response) = FaultInjector?.Invoke(call) is { } faultStatus
            ? (faultStatus, CreateErrorResponse(FaultReason))
            : RouteRequest(request);
        http.Response.StatusCode = status;
        if (response is null)
            return;
        http.Response.ContentType = "application/json";
        await http.Response.WriteAsync(response.ToJsonString());
    }

    private (int Status, JsonObject? Answer) RouteRequest(VaultStandInRequest request)
    {
        switch (request.Method, request.Path)
        {
            case ("GET", "sys/health"):
                return (200, new JsonObject { ["initialized"] = true, ["sealed"] = false });
            case ("POST", "auth/approle/login"):
                return GetBodyString(request, "role_id") == RoleId && GetBodyString(request, "secret_id") == SecretId
                    ? CompleteLogin(request)
                    : (400, CreateErrorResponse("invalid role or secret ID"));
            case ("POST", "auth/jwt/login"):
                return GetBodyString(request, "role") == "worker" && GetBodyString(request, "jwt") == Jwt ? CompleteLogin(request) : (400, CreateErrorResponse("error validating token"));
            case ("POST", "auth/aws/login"):
                return GetBodyString(request, "role") == "worker" && GetBodyString(request, "iam_request_headers") is { Length: > 0 }
                    ? CompleteLogin(request)
                    : (400, CreateErrorResponse("missing iam_http_request_method"));
        }

        return FindActiveToken(request) is { } token ? RouteWithToken(request, token) : (403, CreateErrorResponse("permission denied"));
    }

    private (int Status, JsonObject? Answer) RouteWithToken(VaultStandInRequest request, VaultStandInToken token)
    {
        switch (request.Method, request.Path)
        {
            case ("PUT" or "POST", "sys/leases/renew"):
                return RenewLease(request);
            case ("PUT" or "POST", "sys/leases/revoke") when !CanRevokeLeases:
                return (403, CreateErrorResponse("1 error occurred:\n\t* permission denied\n\n"));
            case ("PUT" or "POST", "sys/leases/revoke"):
                // Like Vault, report success for a lease that does not exist.
                Leases.TryRemove(GetBodyString(request, "lease_id") ?? "", out _);
                return (204, null);
            case ("POST", "auth/token/renew-self"):
                return (200, CreateResponse(request, auth: CreateAuthSection(token, TokenTtlSeconds)));
            case ("POST", "auth/token/revoke-self"):
                RevokeToken(token);
                return (204, null);
        }

        if (request.Method == "GET" && request.Path.Split('/', 3) is ["secret", "data", var name])
            return ReadKvSecret(request, name);
        return request.Method == "GET" && request.Path.Split('/') is ["database", "creds", var role]
            ? IssueDatabaseCredentials(request, token, role)
            : (404, CreateErrorResponse());
    }

    private (int Status, JsonObject? Answer) CompleteLogin(VaultStandInRequest request)
    {
        var token = new VaultStandInToken($"hvs.planted{Guid.NewGuid():N}", Guid.NewGuid().ToString("N"));
        Tokens[token.Value] = token;
        return (200, CreateResponse(request, auth: CreateAuthSection(token, TokenTtlSeconds)));
    }

    private (int Status, JsonObject? Answer) ReadKvSecret(VaultStandInRequest request, string name)
    {
        lock (_lock)
            return _kvSecrets.TryGetValue(name, out var secret)
                ? (
                    200,
                    CreateResponse(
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
                : (404, CreateErrorResponse());
    }

    private (int Status, JsonObject? Answer) IssueDatabaseCredentials(VaultStandInRequest request, VaultStandInToken token, string role)
    {
        var id = $"database/creds/{role}/{Guid.NewGuid():N}";
        var now = _time.GetUtcNow();
        var ttlSeconds = Math.Min(DatabaseTtlSeconds, DatabaseMaxTtlSeconds);
        var lease = new VaultStandInLease(id, $"v-approle-{role}-{Interlocked.Increment(ref _databaseUserCount)}", token.Accessor, now, now.AddSeconds(ttlSeconds));
        var password = $"planted-A1-{Guid.NewGuid():N}";
        Leases[lease.Id] = lease;
        return (200, CreateResponse(request, new JsonObject { ["username"] = lease.User, ["password"] = password }, lease.Id, ttlSeconds));
    }

    /// <summary>
    /// Renews a lease. The increment is the new TTL from now, regardless of the remaining time. The lease cannot outlive the role's
    /// <c>max_ttl</c>, counted from its creation.
    /// </summary>
    private (int Status, JsonObject? Answer) RenewLease(VaultStandInRequest request)
    {
        var id = GetBodyString(request, "lease_id") ?? "";
        var now = _time.GetUtcNow();
        if (!Leases.TryGetValue(id, out var lease))
            return (400, CreateErrorResponse("lease not found or lease is not renewable"));
        if (lease.Ends <= now)
        {
            Leases.TryRemove(id, out _);
            return (400, CreateErrorResponse("lease expired"));
        }

        RenewalCounts.AddOrUpdate(id, 1, (_, count) => count + 1);
        var requestedTtl = request.Body!["increment"]?.GetValue<int>() is > 0 and var increment ? increment : DatabaseTtlSeconds;
        var ttlSeconds = Math.Min(requestedTtl, (int)(lease.Began.AddSeconds(DatabaseMaxTtlSeconds) - now).TotalSeconds);
        Leases[id] = lease with { Ends = now.AddSeconds(ttlSeconds) };
        return (200, new JsonObject { ["request_id"] = request.Id, ["lease_id"] = id, ["renewable"] = true, ["lease_duration"] = ttlSeconds });
    }

    private VaultStandInToken? FindActiveToken(VaultStandInRequest request) => request.Token is { } value ? Tokens.GetValueOrDefault(value) : null;

    private void RevokeToken(VaultStandInToken token)
    {
        Tokens.TryRemove(token.Value, out _);
        if (IsRevocationQueueStalled)
            return;
        foreach (var lease in Leases.Values.Where(lease => lease.Accessor == token.Accessor))
            Leases.TryRemove(lease.Id, out _);
    }

    private static JsonObject CreateResponse(
        VaultStandInRequest request, JsonObject? data = null, string leaseId = "", int duration = 0, JsonObject? auth = null) =>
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

    private static JsonObject CreateAuthSection(VaultStandInToken token, int ttl) => new()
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

    private static JsonObject CreateErrorResponse(params string[] errors) =>
        new() { ["errors"] = new JsonArray([.. errors.Select(e => JsonValue.Create(e))]) };

    private static string? GetBodyString(VaultStandInRequest request, string name) =>
        request.Body?[name] is JsonValue value && value.GetValueKind() == JsonValueKind.String ? value.GetValue<string>() : null;
}

public sealed record VaultStandInRequest(string Id, string Method, string Path, string? Token, JsonObject? Body);

public sealed record VaultStandInToken(string Value, string Accessor);

public sealed record VaultStandInLease(string Id, string User, string Accessor, DateTimeOffset Began, DateTimeOffset Ends);
