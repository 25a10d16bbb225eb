using System.Net.Http.Json;

namespace Cavra.Actors.ApiHost.Tests.Support;

/// <summary>An HTTP client for the API that buffers each response.</summary>
internal sealed class ApiClient(HttpClient http)
{
    public HttpClient Http => http;

    public string Token => http.DefaultRequestHeaders.Authorization!.Parameter!;

    public Task<ApiAnswer> Get(string path, params (string Name, string Value)[] headers) => Send(HttpMethod.Get, path, null, headers);

    public Task<ApiAnswer> Delete(string path) => Send(HttpMethod.Delete, path, null);

    public Task<ApiAnswer> Post(string path, object? body, params (string Name, string Value)[] headers) =>
        Send(HttpMethod.Post, path, body is null ? null : JsonContent.Create(body), headers);

    public Task<ApiAnswer> Put(string path, object body, params (string Name, string Value)[] headers) =>
        Send(HttpMethod.Put, path, JsonContent.Create(body), headers);

    public Task<ApiAnswer> Put(string path, string text, string type, params (string Name, string Value)[] headers) =>
        Send(HttpMethod.Put, path, new StringContent(text, Encoding.UTF8, type), headers);

    /// <summary>Posts the text without serializing it.</summary>
    public Task<ApiAnswer> PostRaw(string path, string text, string type = "application/json") =>
        Send(HttpMethod.Post, path, new StringContent(text, Encoding.UTF8, type));

    public async Task<ApiAnswer> Send(HttpMethod method, string path, HttpContent? content, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(method, path) { Content = content };
        foreach (var (name, value) in headers) request.Headers.TryAddWithoutValidation(name, value);
        using var response = await http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return new ApiAnswer(
            (int)response.StatusCode,
            text,
            response.Content.Headers.ContentType?.MediaType,
            response
                .Headers.Concat(response.Content.Headers)
                .ToDictionary(h => h.Key, h => string.Join(",", h.Value), StringComparer.OrdinalIgnoreCase)
        );
    }

    /// <summary>Waits until the session has an event of the given type.</summary>
    public async Task UntilEvent(long session, string type)
    {
        long since = 0;
        for (var round = 0; round < 20; round++)
        {
            var page = await Get($"/api/v1/executions/{session}/events?since={since}&wait=5");
            if (page["events"].EnumerateArray().Any(e => e.GetProperty("event").GetString() == type)) return;
            since = page["next"].GetInt64();
        }

        throw new TimeoutException($"session {session} has no {type}");
    }

    /// <summary>Waits until the session is in one of the given states, then returns the session.</summary>
    public async Task<JsonElement> Until(long session, params string[] states)
    {
        var bound = DateTime.UtcNow + TestHost.Patience;
        long since = 0;
        while (true)
        {
            var answer = await Get($"/api/v1/executions/{session}");
            answer.Status.ShouldBe(200, answer.Text);
            if (states.Contains(answer["state"].GetString()))
                return answer.Json;
            if (DateTime.UtcNow > bound)
                throw new TimeoutException($"session {session} is {answer["state"]}, not {string.Join(" or ", states)}: {answer.Text}");
            // Long-poll for the session's next event instead of sleeping.
            since = Math.Max(since, answer["last_event_seq"].GetInt64());
            await Get($"/api/v1/executions/{session}/events?since={since}&wait=5&limit=1");
        }
    }
}

/// <summary>A buffered HTTP response from the API.</summary>
internal sealed record ApiAnswer(int Status, string Text, string? Type, Dictionary<string, string> Headers)
{
    private JsonElement? _json;

    public JsonElement Json => _json ??= JsonDocument.Parse(Text).RootElement;

    public JsonElement this[string name] => Json.GetProperty(name);

    public string? Code => Json.TryGetProperty("code", out var code) ? code.GetString() : null;

    /// <summary>Asserts that the response is a problem document with the given status and error code.</summary>
    public ApiAnswer ShouldBeProblem(int status, string code)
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
    public ApiAnswer ShouldName(string field)
    {
        ShouldBeProblem(400, "validation_failed");
        Json.GetProperty("errors").GetProperty(field).GetArrayLength().ShouldBeGreaterThan(0);
        return this;
    }
}
