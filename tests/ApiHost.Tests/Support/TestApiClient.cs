using System.Net.Http.Json;

namespace Cavra.Actors.ApiHost.Tests.Support;

/// <summary>An HTTP client for the API that buffers each response.</summary>
internal sealed class TestApiClient(HttpClient http)
{
    public HttpClient Http => http;

    public string Token => http.DefaultRequestHeaders.Authorization!.Parameter!;

    public Task<TestApiResponse> GetAsync(string path, params (string Name, string Value)[] headers) =>
        SendAsync(HttpMethod.Get, path, null, headers);

    public Task<TestApiResponse> DeleteAsync(string path) => SendAsync(HttpMethod.Delete, path, null);

    public Task<TestApiResponse> PostAsync(string path, object? body, params (string Name, string Value)[] headers) =>
        SendAsync(HttpMethod.Post, path, body is null ? null : JsonContent.Create(body), headers);

    public Task<TestApiResponse> PutAsync(string path, object body, params (string Name, string Value)[] headers) =>
        SendAsync(HttpMethod.Put, path, JsonContent.Create(body), headers);

    public Task<TestApiResponse> PutAsync(string path, string text, string type, params (string Name, string Value)[] headers) =>
        SendAsync(HttpMethod.Put, path, new StringContent(text, Encoding.UTF8, type), headers);

    /// <summary>Posts the text without serializing it.</summary>
    public Task<TestApiResponse> PostRawAsync(string path, string text, string type = "application/json") =>
        SendAsync(HttpMethod.Post, path, new StringContent(text, Encoding.UTF8, type));

    public async Task<TestApiResponse> SendAsync(HttpMethod method, string path, HttpContent? content, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(method, path) { Content = content };
        foreach (var (name, value) in headers) request.Headers.TryAddWithoutValidation(name, value);
        using var response = await http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return new TestApiResponse(
            (int)response.StatusCode,
            text,
            response.Content.Headers.ContentType?.MediaType,
            response
                .Headers.Concat(response.Content.Headers)
                .ToDictionary(h => h.Key, h => string.Join(",", h.Value), StringComparer.OrdinalIgnoreCase)
        );
    }

    /// <summary>Waits until the session has an event of the given type.</summary>
    public async Task WaitForEventAsync(long sessionId, string type)
    {
        long since = 0;
        for (var round = 0; round < 20; round++)
        {
            var page = await GetAsync($"/api/v1/executions/{sessionId}/events?since={since}&wait=5");
            if (page["events"].EnumerateArray().Any(e => e.GetProperty("event").GetString() == type)) return;
            since = page["next"].GetInt64();
        }

        throw new TimeoutException($"session {sessionId} has no {type}");
    }

    /// <summary>Waits until the session is in one of the given states, then returns the session.</summary>
    public async Task<JsonElement> WaitForStateAsync(long sessionId, params string[] states)
    {
        var deadline = DateTime.UtcNow + TestApiServer.WaitTimeout;
        long since = 0;
        while (true)
        {
            var response = await GetAsync($"/api/v1/executions/{sessionId}");
            response.Status.ShouldBe(200, response.Text);
            var state = response["state"].GetString();
            if (states.Contains(state) && (state != "waiting_for_approval" || await IsInInboxAsync(sessionId)))
                return response.Json;
            if (DateTime.UtcNow > deadline)
                throw new TimeoutException($"session {sessionId} is {response["state"]}, not {string.Join(" or ", states)}: {response.Text}");
            if (states.Contains(state))
                continue;
            // Long-poll for the session's next event instead of sleeping.
            since = Math.Max(since, response["last_event_seq"].GetInt64());
            await GetAsync($"/api/v1/executions/{sessionId}/events?since={since}&wait=5&limit=1");
        }
    }

    /// <summary>A run commits its state before it opens the request.</summary>
    private async Task<bool> IsInInboxAsync(long sessionId) =>
        (await GetAsync($"/api/v1/approvals?session_id={sessionId}&steps=false"))["items"].GetArrayLength() > 0;
}

/// <summary>A buffered HTTP response from the API.</summary>
internal sealed record TestApiResponse(int Status, string Text, string? Type, Dictionary<string, string> Headers)
{
    private JsonElement? _json;

    public JsonElement Json => _json ??= JsonDocument.Parse(Text).RootElement;

    public JsonElement this[string name] => Json.GetProperty(name);

    public string? Code => Json.TryGetProperty("code", out var code) ? code.GetString() : null;

    /// <summary>Asserts that the response is a problem document with the given status and error code.</summary>
    public TestApiResponse ShouldBeProblem(int status, string code)
    {
        Status.ShouldBe(status, Text);
        Type.ShouldBe("application/problem+json", Text);
        Code.ShouldBe(code, Text);
        Json.GetProperty("status").GetInt32().ShouldBe(status);
        Json.GetProperty("type").GetString().ShouldNotBeNullOrEmpty();
        Json.GetProperty("title").GetString().ShouldNotBeNullOrEmpty();
        Json.GetProperty("detail").GetString().ShouldNotBeNullOrEmpty();
        Json.GetProperty("trace_id").GetString()!.Length.ShouldBe(32);
        return this;
    }

    /// <summary>Asserts that the response is a 400 with a validation error for the given field.</summary>
    public TestApiResponse ShouldHaveFieldError(string field)
    {
        ShouldBeProblem(400, "validation_failed");
        Json.GetProperty("errors").GetProperty(field).GetArrayLength().ShouldBeGreaterThan(0);
        return this;
    }
}
