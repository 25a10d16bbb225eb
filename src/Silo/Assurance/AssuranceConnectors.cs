using Cavra.Actors.Assurance;
using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Operations;
using Cavra.Actors.Silo.Notifications;

namespace Cavra.Actors.Silo.Assurance;

/// <summary>
/// Delivers assurance events through the notification connectors that have <c>assurance: true</c>. Connectors of the same type form one
/// provider, whose delivery succeeds only if all of them succeed.
/// </summary>
internal sealed class AssuranceConnectors : IAssuranceConnectors
{
    private static readonly TimeSpan FirstWait = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(1);

    private readonly ImmutableArray<ConnectorSettings> _connectors;
    private readonly ConnectorClient _client;
    private readonly PublicAddress _address;
    private readonly Func<Task<string>> _installation;
    private readonly TimeProvider _time;
    private readonly NoticeRedaction _redaction;

    /// <summary>Creates the sender.</summary>
    /// <param name="installation">Returns the ID by which receivers identify this installation.</param>
    public AssuranceConnectors(
        NotificationSettings settings, PublicAddress address, Func<Task<string>> installation, TimeProvider time, ConnectorClient client,
        NoticeRedaction redaction)
    {
        _connectors = [.. settings.Connectors.Where(c => c is { Enabled: true, Assurance: true })];
        Providers = [.. AssuranceNames.Providers.Where(p => _connectors.Any(c => c.Type == p))];
        _client = client;
        (_address, _installation, _time, _redaction) = (address, installation, time, redaction);
    }

    public ImmutableArray<string> Providers { get; }

    public async Task<ImmutableArray<ProviderDelivery>> Deliver(ImmutableArray<string> providers, AssuranceEvent told, DeliveryOrder order)
    {
        var link = _address.Known.IsCompletedSuccessfully ? await _address.Known : "http://localhost";
        using var payload = JsonDocument.Parse(AssuranceJson.Text(told.Body));
        var notice = new Notice(told.NoticeId, told.EventType, payload.RootElement, link + "/assurance") { Installation = await _installation() };
        return [.. await Task.WhenAll(providers.SelectMany(p => _connectors.Where(c => c.Type == p)).Select(c => Deliver(c, notice, order)))];
    }

    /// <summary>
    /// Retries a delivery until it succeeds. All attempts share one time limit, and each gets at most an equal share of the remaining time.
    /// </summary>
    private async Task<ProviderDelivery> Deliver(ConnectorSettings connector, Notice notice, DeliveryOrder order)
    {
        var (began, started) = (_time.GetTimestamp(), _time.GetUtcNow());
        var request = connector.Kind.Render(connector, _redaction.Of(notice))!;
        var outcome = new DeliveryOutcome(false, null, "timed out before the first attempt", MayRetry: true);
        var (attempt, failed) = (0, 0);
        while (failed <= order.Retries)
        {
            var left = IAssuranceConnectors.Bound - _time.GetElapsedTime(began);
            if (left <= TimeSpan.Zero) break;
            var share = left / (order.Retries + 1 - failed);
            attempt++;
            outcome = await _client.Send(connector, request, CancellationToken.None, share < order.Timeout ? share : order.Timeout);
            if (outcome.Success) break;
            if (outcome.Status == 429)
            {
                // Rate limiting is not a failed attempt. If the delay exceeds the remaining time, stop and leave the delivery to an
                // approved retry.
                var rest = outcome.RetryAfter is { } asked && asked > Rest ? asked : Rest;
                if (rest >= IAssuranceConnectors.Bound - _time.GetElapsedTime(began)) break;
                await Task.Delay(rest, _time);
                continue;
            }

            if (++failed > order.Retries) break;
            await Task.Delay(RetryDelay.Calculate(failed, FirstWait, share / 4), _time);
        }

        return new(connector.Type, outcome.Success, outcome.Status, attempt, started, _time.GetUtcNow(), outcome.Error, Shown(connector, request));
    }

    /// <summary>
    /// Returns the request with its secrets redacted: configured headers and credentials, the URL query, and the path if it is secret.
    /// </summary>
    private static DeliveryRequest Shown(ConnectorSettings connector, ConnectorRequest request)
    {
        var url = connector.Url;
        var path = connector.Kind.HasSecretPath ? "/REDACTED" : url.AbsolutePath;
        var headers = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        if (connector.Mail is null)
        {
            headers["Content-Type"] = "application/json; charset=utf-8";
            foreach (var (name, _) in connector.Headers.Concat(ConnectorClient.Credentials(connector))) headers[name] = "REDACTED";
            foreach (var (name, value) in request.Headers) headers[name] = value;
        }

        return new(
            connector.Mail is null ? connector.Method : "SMTP",
            $"{url.Scheme}://{url.Authority}{path}{(url.Query.Length > 0 ? "?REDACTED" : "")}",
            headers.ToImmutable()
        );
    }
}
