using System.Net.Http.Headers;
using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Hooks;

/// <summary>Sends deliveries to one hook of a tenant, as an alert provider would.</summary>
internal sealed class HookTestSender(TestTenant tenant, string name, string path, string secret)
{
    public string Secret { get; set; } = secret;

    public string Path => path;

    /// <summary>Creates a hook with one rule that starts the given runbook.</summary>
    public static async Task<HookTestSender> CreateHookAsync(
        TestTenant tenant, string runbook, string kind = "alertmanager", string ticket = "INC-{{/fingerprint}}",
        string onResolved = "note", int startsPerMinute = 10, int maxLiveSessions = 20)
    {
        var rules = new[] { new { name = "all", ticket, runbook, environment_profile = "dev-flex", on_resolved = onResolved } };
        var saved = await tenant.Admin.PutAsync("/api/v1/hooks/" + kind, new { kind, rules, starts_per_minute = startsPerMinute, live_runs = maxLiveSessions });
        saved.Status.ShouldBe(201, saved.Text);
        return new(tenant, kind, saved["hook"].GetProperty("path").GetString()!, saved["secret"].GetString()!);
    }

    /// <summary>Builds an Alertmanager payload with one alert for each fingerprint.</summary>
    public static string BuildAlertmanagerPayload(string status, params IEnumerable<string> fingerprints) => JsonSerializer.Serialize(new
    {
        version = "4",
        status,
        alerts = fingerprints.Select(f => new
        {
            status,
            labels = new { alertname = "DiskFull" },
            annotations = new { summary = "disk of " + f },
            startsAt = "2026-01-31T12:00:00Z",
            fingerprint = f,
        }),
    });

    /// <summary>Posts the body with the secret as a bearer token.</summary>
    public Task<TestApiResponse> DeliverWithBearerTokenAsync(string body) => DeliverWithHeadersAsync(body, ("Authorization", "Bearer " + Secret));

    /// <summary>Posts the body with a signature over the timestamp and the body.</summary>
    public Task<TestApiResponse> DeliverSignedAsync(string body, DateTimeOffset timestamp)
    {
        var time = timestamp.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
        return DeliverWithHeadersAsync(body, ("X-Cavra-Timestamp", time), ("X-Cavra-Signature", "v1=" + ComputeHmac(time + "." + body)));
    }

    /// <summary>Posts the body with only the given headers.</summary>
    public Task<TestApiResponse> DeliverWithHeadersAsync(string body, params (string Name, string Value)[] headers)
    {
        var content = new ByteArrayContent(Encoding.UTF8.GetBytes(body)) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
        return tenant.Host.CreateClient(null).SendAsync(HttpMethod.Post, path, content, headers);
    }

    public string ComputeHmac(string text) =>
        Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(Secret), Encoding.UTF8.GetBytes(text)));

    public async Task<List<JsonElement>> ListDeliveriesAsync() =>
        [.. (await tenant.Viewer.GetAsync($"/api/v1/hooks/{name}/deliveries"))["items"].EnumerateArray()];
}
