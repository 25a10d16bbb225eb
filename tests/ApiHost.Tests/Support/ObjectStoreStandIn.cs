using System.Collections.Concurrent;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.ApiHost.Tests.Support;

/// <summary>
/// A stand-in for an S3-compatible store, served on loopback. It rejects requests that are not signed with its secret or whose content does
/// not match the signed hash.
/// </summary>
internal sealed class ObjectStoreStandIn : IAsyncDisposable
{
    public const string KeyId = "KEY1";
    public const string Secret = "planted-secret";
    private readonly WebApplication _app;

    private ObjectStoreStandIn(WebApplication app) => _app = app;

    public Uri Address => new(_app.Urls.Single());

    /// <summary>The stored objects, keyed by path.</summary>
    public ConcurrentDictionary<string, byte[]> Objects { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether every request fails with 503, as when a store is full or being migrated.</summary>
    public bool IsUnavailable { get; set; }

    /// <summary>The address to which every request is redirected, or null.</summary>
    public Uri? RedirectTarget { get; set; }

    public static async Task<ObjectStoreStandIn> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var store = new ObjectStoreStandIn(builder.Build());
        store._app.Run(store.HandleRequestAsync);
        await store._app.StartAsync();
        return store;
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task HandleRequestAsync(HttpContext context)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body);
        var (request, path) = (context.Request, context.Request.Path.Value!);
        var hash = Convert.ToHexStringLower(SHA256.HashData(body.ToArray()));
        if (IsUnavailable) context.Response.StatusCode = 503;
        else if (RedirectTarget is { } other) context.Response.Redirect(other.AbsoluteUri, permanent: false, preserveMethod: true);
        else if (request.Headers["x-amz-content-sha256"] != hash || !HasValidSignature(request)) context.Response.StatusCode = 403;
        else if (request.Method == "PUT") Objects[path] = body.ToArray();
        else if (request.Method == "DELETE") context.Response.StatusCode = Objects.TryRemove(path, out _) ? 204 : 404;
        else if (Objects.TryGetValue(path, out var content)) await context.Response.Body.WriteAsync(content);
        else context.Response.StatusCode = 404;
    }

    private static bool HasValidSignature(HttpRequest request)
    {
        var parts = request.Headers.Authorization.ToString().Split(", ").Select(p => p.Split('=', 2)).ToDictionary(p => p[0], p => p[1]);
        if (!parts["AWS4-HMAC-SHA256 Credential"].StartsWith(KeyId + "/", StringComparison.Ordinal)) return false;
        var scope = parts["AWS4-HMAC-SHA256 Credential"][(KeyId.Length + 1)..];
        var signedHeaders = parts["SignedHeaders"];
        var headerLines = string.Concat(signedHeaders.Split(';').Select(n => $"{n}:{request.Headers[n]}\n"));
        // Use the raw request target: decoding and re-encoding changes a name that contains a percent sign.
        var target = request.HttpContext.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0];
        var query = request.QueryString.ToString().TrimStart('?');
        var canonical = $"{request.Method}\n{target}\n{query}\n{headerLines}\n{signedHeaders}\n{request.Headers["x-amz-content-sha256"]}";
        var stringToSign =
            $"AWS4-HMAC-SHA256\n{request.Headers["x-amz-date"]}\n{scope}\n{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(canonical)))}";
        var key = Encoding.UTF8.GetBytes("AWS4" + Secret);
        foreach (var part in scope.Split('/')) key = HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(part));
        return parts["Signature"] == Convert.ToHexStringLower(HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(stringToSign)));
    }
}
