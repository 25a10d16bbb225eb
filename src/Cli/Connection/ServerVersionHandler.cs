using System.Net;
using Cavra.Actors.Cli.Login;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Installation.Runtime;
using Cavra.Actors.Operations;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Connection;

/// <summary>
/// Refuses a server whose data format is older than this CLI's. Every response states the format, so a read needs no extra request. A change
/// needs one only if this CLI has never seen the server's format.
/// </summary>
internal sealed class ServerVersionHandler(Uri server, HttpMessageHandler inner) : DelegatingHandler(inner)
{
    private const string ErrorCode = "server_too_old";
    private const string VersionWithoutHeader = "1.3.0 or earlier";

    private CheckedServerCache? _cache;
    private bool _isCurrent;

    internal void Enable(CliContext context) => _cache = new(context, server);

    internal void Disable() => _cache = null;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (_cache is not { } cache || _isCurrent) return await base.SendAsync(request, cancellationToken);
        if (request.Method == HttpMethod.Get) return await SendReadAsync(request, cache, cancellationToken);
        if (cache.HasServer())
        {
            var response = await base.SendAsync(request, cancellationToken);
            // After a downgrade, the server has already acted on this request. The next one is refused.
            if (!HasCurrentFormat(response) && CouldBeFromCavra(response)) cache.RemoveServer();
            return response;
        }

        var probe = await ProbeAsync(cache, cancellationToken);
        // While the format is unknown, the change fails with the probe's error.
        if (!_isCurrent && !probe.IsSuccessStatusCode) return probe;
        probe.Dispose();
        if (_isCurrent) cache.AddServer();
        return await base.SendAsync(request, cancellationToken);
    }

    private static string? FindHeader(HttpResponseMessage response, string name) =>
        response.Headers.TryGetValues(name, out var values) ? values.First() : null;

    private static bool HasCurrentFormat(HttpResponseMessage response) =>
        int.TryParse(FindHeader(response, ServerVersionHeaders.Format), CultureInfo.InvariantCulture, out var format) && format >= FormatLevel.Newest;

    // A rejected token is reported first, because the probe needs a valid one.
    private static bool CouldBeFromCavra(HttpResponseMessage response) => response.StatusCode != HttpStatusCode.Unauthorized
        && (response.IsSuccessStatusCode || response.Content.Headers.ContentType?.MediaType == "application/problem+json");

    private static async Task<bool> IsCallerDescriptionAsync(HttpResponseMessage probe, CancellationToken cancellationToken)
    {
        if (!probe.IsSuccessStatusCode) return false;
        try
        {
            return MeAnswer.Parse(await probe.Content.ReadAsStringAsync(cancellationToken)) is { Subject.Length: > 0, Tenant.Length: > 0 };
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private async Task<HttpResponseMessage> SendReadAsync(HttpRequestMessage request, CheckedServerCache cache, CancellationToken cancellationToken)
    {
        var response = await base.SendAsync(request, cancellationToken);
        _isCurrent = HasCurrentFormat(response);
        if (_isCurrent || !CouldBeFromCavra(response)) return response;
        try
        {
            (await ProbeAsync(cache, cancellationToken)).Dispose();
            return response;
        }
        catch
        {
            response.Dispose();
            throw;
        }
    }

    /// <summary>Requests a route that every release has. Its body tells an old server from other software.</summary>
    /// <exception cref="ServerTooOldException">The server is an older Cavra.</exception>
    private async Task<HttpResponseMessage> ProbeAsync(CheckedServerCache cache, CancellationToken cancellationToken)
    {
        var address = ServerUrlParser.Format(server);
        using var request = new HttpRequestMessage(HttpMethod.Get, address + "/api/v1/me") { Headers = { CacheControl = new() { NoCache = true } } };
        var probe = await base.SendAsync(request, cancellationToken);
        _isCurrent = HasCurrentFormat(probe);
        var version = FindHeader(probe, ServerVersionHeaders.Version);
        if (_isCurrent || (version is null && !await IsCallerDescriptionAsync(probe, cancellationToken))) return probe;
        probe.Dispose();
        cache.RemoveServer();
        throw new ServerTooOldException(
            $"{ErrorCode}: {address} runs Cavra {version ?? VersionWithoutHeader}, which is too old for this CLI ({ProductVersion.Number}). "
                + "Upgrade the server, or use the CLI of the server's version.")
        { Code = ErrorCode };
    }
}
