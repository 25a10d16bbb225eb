using System.Net.Http.Headers;
using Cavra.Actors.Domain.OnCall;
using Cavra.Actors.Notifications.Egress;
using Cavra.Actors.Wire;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.OnCall;

/// <summary>
/// Reads shifts from PagerDuty's REST API. Response size, page count and request time are limited, and redirects are not followed.
/// </summary>
internal sealed class PagerDutyScheduleClient(HttpClient http)
{
    private const int PageSize = 100;
    private const int MaxPages = 20;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Registers the reader as a typed HTTP client that connects only through <paramref name="guard"/>.</summary>
    public static void AddHttpClient(IServiceCollection services, EgressGuard guard) => services
        .AddHttpClient<PagerDutyScheduleClient>(client => (client.Timeout, client.MaxResponseContentBufferSize) = (RequestTimeout, 4 << 20))
        .ConfigurePrimaryHttpMessageHandler(() => new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseProxy = false,
            UseCookies = false,
            ActivityHeadersPropagator = null,
            PooledConnectionLifetime = TimeSpan.FromMinutes(1),
            ConnectCallback = (context, cancellation) => guard.ConnectAsync(context.DnsEndPoint, cancellation),
        });

    /// <summary>Reads the shifts that escalation policies use (<c>GET /oncalls</c>). The result is empty if no policy uses the schedule.</summary>
    /// <exception cref="OnCallException">The request failed.</exception>
    public Task<ImmutableArray<OnCallShift>> ReadOnCallsAsync(
        PagerDutySource source, DateTimeOffset since, DateTimeOffset until, CancellationToken cancellationToken) => TranslateErrorsAsync(async () =>
    {
        var shifts = new HashSet<OnCallShift>();
        for (var page = 0; page < MaxPages; page++)
        {
            var query = $"/oncalls?schedule_ids[]={Uri.EscapeDataString(source.Id)}&include[]=users"
                + $"&limit={PageSize}&offset={page * PageSize}&{FormatRange(since, until)}";
            using var response = await GetJsonAsync(source, query, cancellationToken);
            // PagerDuty repeats a shift for each escalation policy that uses the schedule. The set removes the duplicates.
            foreach (var item in response.RootElement.GetProperty("oncalls").EnumerateArray())
                shifts.Add(ReadShift(item, item.GetProperty("user"), source, since));
            var isLastPage = !response.RootElement.TryGetProperty("more", out var more) || more.ValueKind != JsonValueKind.True;
            if (isLastPage) return shifts;
        }

        throw new OnCallException($"PagerDuty returned more than {MaxPages * PageSize} shifts");
    }, cancellationToken);

    /// <summary>Reads the shifts from the schedule itself (<c>GET /schedules/{id}</c>), including overrides.</summary>
    /// <exception cref="OnCallException">The request failed.</exception>
    public Task<ImmutableArray<OnCallShift>> ReadScheduleAsync(
        PagerDutySource source, DateTimeOffset since, DateTimeOffset until, CancellationToken cancellationToken) => TranslateErrorsAsync(async () =>
    {
        var (path, range) = ("/schedules/" + Uri.EscapeDataString(source.Id), FormatRange(since, until));
        using var response = await GetJsonAsync(source, $"{path}?overflow=true&{range}", cancellationToken);
        var entries = response.RootElement.GetProperty("schedule").GetProperty("final_schedule").GetProperty("rendered_schedule_entries");
        if (entries.GetArrayLength() == 0) return [];
        // Entries only refer to users; the e-mail addresses are in a separate list.
        using var usersResponse = await GetJsonAsync(source, $"{path}/users?{range}", cancellationToken);
        var users = usersResponse.RootElement.GetProperty("users").EnumerateArray()
            .ToLookup(u => u.GetProperty("id").GetString(), StringComparer.Ordinal);
        JsonElement ResolveUser(JsonElement user) => users[user.GetProperty("id").GetString()].FirstOrDefault(user);
        return [.. entries.EnumerateArray().Select(e => ReadShift(e, ResolveUser(e.GetProperty("user")), source, since))];
    }, cancellationToken);

    private static async Task<ImmutableArray<OnCallShift>> TranslateErrorsAsync(
        Func<Task<HashSet<OnCallShift>>> read, CancellationToken cancellationToken)
    {
        try
        {
            return [.. (await read()).OrderBy(s => s.From)];
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new OnCallException($"PagerDuty timed out after {RequestTimeout.TotalSeconds:0} s");
        }
        catch (Exception e) when (e is HttpRequestException or IOException or UnauthorizedAccessException)
        {
            throw new OnCallException(e.Message);
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw new OnCallException("PagerDuty's response is not a valid list of on-call shifts");
        }
    }

    private static string FormatRange(DateTimeOffset since, DateTimeOffset until) =>
        $"since={Uri.EscapeDataString(WireTimeFormatter.FormatTimestamp(since))}&until={Uri.EscapeDataString(WireTimeFormatter.FormatTimestamp(until))}";

    private async Task<JsonDocument> GetJsonAsync(PagerDutySource source, string path, CancellationToken cancellationToken)
    {
        // Read the token file for every request, because API keys are rotated in place.
        var token = (await File.ReadAllTextAsync(source.TokenFile, Encoding.UTF8, cancellationToken)).Trim();
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(source.Url, path));
        request.Headers.Accept.Add(MediaTypeWithQualityHeaderValue.Parse("application/vnd.pagerduty+json;version=2"));
        request.Headers.TryAddWithoutValidation("Authorization", $"Token token={token}");
        using var response = await http.SendAsync(request, cancellationToken);
        return response.IsSuccessStatusCode
            ? JsonDocument.Parse(await response.Content.ReadAsByteArrayAsync(cancellationToken))
            : throw new OnCallException($"PagerDuty returned HTTP {(int)response.StatusCode}");
    }

    /// <summary>
    /// Parses a shift. An entry without a start time is permanently on call, and an entry without an end time lasts indefinitely.
    /// </summary>
    private static OnCallShift ReadShift(JsonElement item, JsonElement user, PagerDutySource source, DateTimeOffset since)
    {
        var address = user.TryGetProperty("email", out var email) ? email.GetString() : null;
        var person = address ?? user.GetProperty("id").GetString() ?? throw new FormatException();
        return new(source.People.GetValueOrDefault(person, person), ReadOptionalTime(item, "start") ?? since, ReadOptionalTime(item, "end"));
    }

    private static DateTimeOffset? ReadOptionalTime(JsonElement item, string name) =>
        item.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null ? value.GetDateTimeOffset().ToUniversalTime() : null;
}
