using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Notifications.Replies;
using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Sending;

/// <summary>
/// Sends requests to notification services through the egress guard, with a timeout and without redirects, cookies or proxies. Response
/// bodies are read only for record lookups. Error messages never include URL paths, headers or bodies.
/// </summary>
public sealed class ConnectorClient : IDisposable
{
    /// <summary>The header that carries the time at which a webhook was signed, in Unix seconds.</summary>
    public const string TimestampHeader = "X-Cavra-Timestamp";

    /// <summary>The header that carries the webhook signature: <c>v1=</c> followed by the hex HMAC-SHA256 of <c>timestamp.body</c>.</summary>
    public const string SignatureHeader = "X-Cavra-Signature";

    private readonly HttpClient _http;
    private readonly AccessTokens _tokens;
    private readonly MailDelivery _mails;
    private readonly TimeSpan _timeout;
    private readonly TimeProvider _time;

    /// <summary>Use <see cref="ConnectorClientServices.AddConnectorClient"/>, which applies the guard to the HTTP client.</summary>
    /// <param name="guard">Decides where connections may go.</param>
    /// <param name="timeout">Bound of one attempt, connection included.</param>
    internal ConnectorClient(HttpClient http, EgressGuard guard, TimeSpan timeout, TimeProvider time)
    {
        _timeout = timeout;
        _time = time;
        _http = http;
        _tokens = new AccessTokens(_http, time);
        _mails = new MailDelivery(guard, _tokens, time);
    }

    /// <summary>Returns the default timeout for one delivery attempt. Email has its own, longer timeout.</summary>
    public static TimeSpan BoundOf(ConnectorSettings connector, TimeSpan timeout) => connector.Mail is null ? timeout : MailDelivery.Longest;

    /// <summary>Makes one delivery attempt.</summary>
    /// <param name="timeout">The timeout for this attempt. Applies only if it is shorter than the client's timeout.</param>
    /// <param name="isRepeat">Whether an earlier attempt may already have been delivered.</param>
    /// <param name="progress">The serialized progress of an earlier attempt, if any.</param>
    public async Task<DeliveryOutcome> Send(
        ConnectorSettings connector,
        ConnectorRequest request,
        CancellationToken cancellationToken,
        TimeSpan? timeout = null,
        bool isRepeat = false,
        string? progress = null
    )
    {
        using var bound = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var longest = timeout is null ? BoundOf(connector, _timeout) : _timeout;
        var limit = timeout < longest ? timeout.Value : longest;
        bound.CancelAfter(limit);
        try
        {
            if (connector.Mail is { } mail) return await _mails.Send(mail, connector.Client, request.Body, progress, bound.Token);
            if (request.Search is { } search)
            {
                using var answer = await Look(connector, search.Url, bound.Token);
                if (!answer.IsSuccessStatusCode) return Judge(answer);
                if (await RecordReader.Find(answer, search.Path, bound.Token) is not { } record)
                    return new DeliveryOutcome(false, 404, $"record {search.About} was not found", MayRetry: false);
                request = request.For(record);
            }

            if (isRepeat && request.Written is { } written && await IsWritten(connector, written, bound.Token))
                return new DeliveryOutcome(true, 200, null, MayRetry: false);
            using var message = Message(connector, request);
            await AddAccessTokenAsync(message, connector, bound.Token);
            using var response = await _http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, bound.Token);
            if (connector.Client is null || response.StatusCode != HttpStatusCode.Unauthorized) return Judge(response);
            // The token may have been revoked before it expired. The next attempt requests a new one.
            _tokens.Forget(connector.Client);
            return Judge(response) with { MayRetry = true };
        }
        catch (AccessTokenException e)
        {
            return new DeliveryOutcome(false, e.Status, e.Message, MayRetry: e.Status is null or >= 500 or 429);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return new DeliveryOutcome(
                false,
                null,
                string.Create(CultureInfo.InvariantCulture, $"no response within {limit.TotalSeconds:0.###} s"),
                MayRetry: true
            );
        }
        catch (JsonException)
        {
            return new DeliveryOutcome(false, null, "the search response is not valid JSON", MayRetry: true);
        }
        catch (HttpRequestException e)
        {
            return Failed(e);
        }
        catch (Exception e) when (e is IOException or SocketException or AuthenticationException)
        {
            return new DeliveryOutcome(
                false,
                null,
                e is EgressRefusedException ? "egress refused: " + e.Message : "the connection was lost",
                e is not EgressRefusedException
            );
        }
    }

    /// <summary>Looks up the change record for a ticket. On failure, the result contains the reason.</summary>
    public async Task<ChangeAnswer> Change(ConnectorSettings connector, string ticket, CancellationToken cancellationToken)
    {
        if (ChangeQuery.Of(connector, ticket) is not { } url) return new(ChangeRecord.None, null);
        using var bound = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        bound.CancelAfter(_timeout);
        try
        {
            using var answer = await Look(connector, url, bound.Token);
            if (answer.StatusCode == HttpStatusCode.NotFound) return new(ChangeRecord.None, null);
            if (!answer.IsSuccessStatusCode) return new(null, $"{connector.Name} returned {(int)answer.StatusCode}");
            using var document = JsonDocument.Parse(await RecordReader.Read(answer, bound.Token));
            return ChangeQuery.Read(connector, ticket, document.RootElement);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return new(null, $"{connector.Name} did not respond within {_timeout.TotalSeconds:0.#} s");
        }
        catch (Exception e) when (e is HttpRequestException or IOException or SocketException or AuthenticationException)
        {
            return new(null, $"{connector.Name} cannot be reached");
        }
        catch (AccessTokenException e)
        {
            return new(null, $"{connector.Name} could not sign in: {e.Message}");
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            return new(null, $"the response from {connector.Name} is not a change record");
        }
    }

    /// <summary>Computes the webhook signature for a request body and a Unix timestamp.</summary>
    public static string Sign(string secret, long timestamp, ReadOnlySpan<byte> body)
    {
        using var mac = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, Encoding.UTF8.GetBytes(secret));
        mac.AppendData(Encoding.ASCII.GetBytes(timestamp.ToString(CultureInfo.InvariantCulture) + "."));
        mac.AppendData(body);
        return "v1=" + Convert.ToHexStringLower(mac.GetHashAndReset());
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _tokens.Dispose();
        _http.Dispose();
    }

    private async Task<HttpResponseMessage> Look(ConnectorSettings connector, Uri url, CancellationToken cancellationToken)
    {
        var response = await GetAsync(connector, url, cancellationToken);
        if (connector.Client is not { } client || response.StatusCode != HttpStatusCode.Unauthorized) return response;
        // The cached token may have been revoked. A lookup is safe to repeat, and a run may be waiting for it.
        response.Dispose();
        _tokens.Forget(client);
        return await GetAsync(connector, url, cancellationToken);
    }

    private async Task AddAccessTokenAsync(HttpRequestMessage message, ConnectorSettings connector, CancellationToken cancellationToken)
    {
        if (connector.Client is { } client)
            message.Headers.TryAddWithoutValidation("Authorization", "Bearer " + await _tokens.Get(client, cancellationToken));
    }

    private async Task<HttpResponseMessage> GetAsync(ConnectorSettings connector, Uri url, CancellationToken cancellationToken)
    {
        using var message = new HttpRequestMessage(HttpMethod.Get, url);
        message.Headers.UserAgent.ParseAdd("cavra-actors/0.1");
        message.Headers.Accept.ParseAdd("application/json");
        foreach (var (name, value) in connector.Headers.Concat(Credentials(connector))) message.Headers.TryAddWithoutValidation(name, value);
        await AddAccessTokenAsync(message, connector, cancellationToken);
        return await _http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
    }

    // If the record cannot be read, assume that the reply was not posted. A duplicate is better than a lost reply.
    private async Task<bool> IsWritten(ConnectorSettings connector, WrittenMark written, CancellationToken cancellationToken)
    {
        using var answer = await Look(connector, written.Url, cancellationToken);
        return answer.IsSuccessStatusCode && await RecordReader.Holds(answer, written.Mark, cancellationToken);
    }

    private HttpRequestMessage Message(ConnectorSettings connector, ConnectorRequest request)
    {
        var message = new HttpRequestMessage(new HttpMethod(request.Method ?? connector.Method), request.Url ?? connector.Url)
        {
            Content = new ByteArrayContent(request.Body),
        };
        message.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json") { CharSet = "utf-8" };
        message.Headers.UserAgent.ParseAdd("cavra-actors/0.1");
        foreach (var (name, value) in connector.Headers.Concat(request.Headers)) message.Headers.TryAddWithoutValidation(name, value);

        foreach (var (name, value) in Credentials(connector)) message.Headers.TryAddWithoutValidation(name, value);
        if (!request.Signed || connector.Secret is not { } secret) return message;
        var timestamp = _time.GetUtcNow().ToUnixTimeSeconds();
        message.Headers.Add(TimestampHeader, timestamp.ToString(CultureInfo.InvariantCulture));
        message.Headers.Add(SignatureHeader, Sign(secret, timestamp, request.Body));
        return message;
    }

    /// <summary>Returns the request headers that carry credentials. PagerDuty's routing key is sent in the body instead.</summary>
    public static IEnumerable<KeyValuePair<string, string>> Credentials(ConnectorSettings connector)
    {
        var kind = ConnectorKinds.Find(connector.Type, connector.Replies);
        if (connector.Authorization is { } authorization) yield return new("Authorization", authorization);
        else if (connector.Token is { } token && kind?.Authorization(token) is { } header) yield return new("Authorization", header);
        if (connector.ApiKey is { } key && kind?.TokenScheme is not null) yield return new(connector.ApiKeyHeader, key);
    }

    private DeliveryOutcome Judge(HttpResponseMessage response)
    {
        var status = (int)response.StatusCode;
        if (status is >= 200 and < 300) return new DeliveryOutcome(true, status, null, MayRetry: false);
        if (status is >= 300 and < 400) return new DeliveryOutcome(false, status, $"HTTP {status}: redirects are not followed", MayRetry: false);
        var retry = status >= 500 || response.StatusCode is HttpStatusCode.RequestTimeout or HttpStatusCode.TooManyRequests or (HttpStatusCode)425;
        return new DeliveryOutcome(false, status, $"HTTP {status}", retry, RetryAfter(response));
    }

    private TimeSpan? RetryAfter(HttpResponseMessage response) => response.Headers.RetryAfter switch
    {
        { Delta: { } delta } => delta,
        { Date: { } date } when date > _time.GetUtcNow() => date - _time.GetUtcNow(),
        _ => null,
    };

    private static DeliveryOutcome Failed(HttpRequestException error)
    {
        if (error.InnerException is EgressRefusedException refused)
            return new DeliveryOutcome(false, null, "egress refused: " + refused.Message, MayRetry: false);
        var reason = error.InnerException is SocketException socket ? socket.SocketErrorCode.ToString() : error.HttpRequestError.ToString();
        return new DeliveryOutcome(false, null, $"cannot be reached: {reason}", MayRetry: true);
    }
}
