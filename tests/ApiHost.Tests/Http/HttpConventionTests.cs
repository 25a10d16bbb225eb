using System.Net;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Installation.Runtime;
using Cavra.Actors.Operations;

namespace Cavra.Actors.ApiHost.Tests.Http;

[Collection(ApiCollection.Name)]
public sealed class HttpConventionTests(ApiFixture fixture)
{
    private const string SessionsPath = "/api/v1/executions";
    private readonly TestApiClient _operator = fixture.Host.CreateClient(fixture.Host.CreateToken("otto", "conventions", "operator"));

    [Fact]
    public async Task Request_UnknownPath_Returns404() => (await _operator.GetAsync("/api/v1/nothing")).ShouldBeProblem(404, "not_found");

    [Fact]
    public async Task Request_UnsupportedMethod_Returns405WithAllowHeader()
    {
        var response = await _operator.DeleteAsync(SessionsPath);
        response.ShouldBeProblem(405, "method_not_allowed");
        response.Headers["Allow"].ShouldContain("POST");
    }

    [Fact]
    public async Task ApiPort_WorkerRoutes_Return404()
    {
        (await _operator.PostAsync("/api/v1/agent/register", TestWorker.CreateRegistration())).ShouldBeProblem(404, "not_found");
        (await _operator.GetAsync("/ws/agents/local-1")).ShouldBeProblem(404, "not_found");
    }

    [Theory]
    [InlineData("")]
    [InlineData("{")]
    [InlineData("[]")]
    [InlineData("\"text\"")]
    [InlineData("null")]
    [InlineData("{\"ticket_id\":\"a\",}")]
    [InlineData("{\"ticket_id\":\"a\"} trailing")]
    [InlineData("{\"ticket_id\":\"a\",\"ticket_id\":\"b\"}")]
    [InlineData("{\"inputs\":{\"a\":1,\"a\":2}}")]
    [InlineData("{\"ticket_id\":\"\\u0000\"}")]
    [InlineData("{\"inputs\":{\"path\":\"a\\u0000b\"}}")]
    [InlineData("{\"inputs\":{\"a\\u0000b\":1}}")]
    [InlineData("{\"ticket_id\":\"\\ud800\"}")]
    [InlineData("{\"inputs\":{\"x\":[\"\\udc00\\ud800\"]}}")]
    public async Task D11_RequestBody_NotStrictJson_Returns400(string body) =>
        (await _operator.PostRawAsync(SessionsPath, body)).ShouldBeProblem(400, "malformed_body");

    [Fact]
    public async Task D11_RequestBody_DeeplyNested_Returns400() =>
        (
            await _operator.PostRawAsync(SessionsPath, "{\"inputs\":" + string.Concat(Enumerable.Repeat("{\"a\":", 5000)) + "1" + new string('}', 5001))
        ).ShouldBeProblem(400, "malformed_body");

    [Fact]
    public async Task D11_RequestBody_InvalidUtf8_Returns400()
    {
        using var content = new ByteArrayContent([(byte)'{', (byte)'"', 0xff, 0xfe, (byte)'"', (byte)':', (byte)'1', (byte)'}']);
        content.Headers.ContentType = new("application/json");
        (await _operator.SendAsync(HttpMethod.Post, SessionsPath, content)).ShouldBeProblem(400, "malformed_body");
    }

    [Fact]
    public async Task D11_RequestBody_PrototypeField_IsRejectedAsUnknown() =>
        (await _operator.PostRawAsync(SessionsPath, """{"ticket_id":"a","environment_profile":"dev-flex","__proto__":{"admin":true}}""")).ShouldHaveFieldError(
            "__proto__"
        );

    [Fact]
    public async Task RequestBody_UnknownField_Returns400NamingField() =>
        (await _operator.PostAsync("/api/v1/executions/1/cancel", new { reason = "r", aproved = true })).ShouldHaveFieldError("aproved");

    [Fact]
    public async Task RequestBody_MultipleInvalidFields_ReportsAll()
    {
        var response = await _operator.PostRawAsync(SessionsPath, """{"ticket_id":7,"environment_profile":"prod","validation_mode":3,"inputs":[],"nonsense":1}""");
        foreach (var field in new[] { "ticket_id", "environment_profile", "validation_mode", "inputs", "nonsense" }) response.ShouldHaveFieldError(field);
    }

    [Theory]
    [InlineData("""{"environment_profile":"dev-flex"}""", "ticket_id")]
    [InlineData("""{"ticket_id":"","environment_profile":"dev-flex"}""", "ticket_id")]
    [InlineData("""{"ticket_id":" INC-1","environment_profile":"dev-flex"}""", "ticket_id")]
    [InlineData("""{"ticket_id":"INC-1","environment_profile":"DEV-FLEX"}""", "environment_profile")]
    [InlineData("""{"ticket_id":"INC-1","environment_profile":2}""", "environment_profile")]
    [InlineData("""{"ticket_id":"INC-1","environment_profile":"dev-flex","idempotency_key":"with blank"}""", "idempotency_key")]
    public async Task RequestBody_InvalidField_Returns400NamingField(string body, string field) =>
        (await _operator.PostRawAsync(SessionsPath, body)).ShouldHaveFieldError(field);

    [Fact]
    public async Task D11_RequestBody_OverOneMebibyte_Returns413()
    {
        var body = "{\"ticket_id\":\"" + new string('x', RequestBodyReader.MaxBodyBytes) + "\"}";
        (await _operator.PostRawAsync(SessionsPath, body)).ShouldBeProblem(413, "body_too_large");
    }

    /// <summary>Most clients write the whole body before they read. They must receive the response instead of a closed connection.</summary>
    [Fact]
    public async Task D11_RequestBody_FiftyMebibytesSentBeforeReading_Returns413() =>
        (await _operator.PostRawAsync(SessionsPath, $$"""{"ticket_id":"{{new string('x', 50 << 20)}}"}""")).ShouldBeProblem(413, "body_too_large");

    [Fact]
    public async Task D11_RequestBody_ChunkedOverOneMebibyte_Returns413()
    {
        using var content = new StreamContent(
            new MemoryStream(Encoding.ASCII.GetBytes("{\"ticket_id\":\"" + new string('x', RequestBodyReader.MaxBodyBytes) + "\"}"))
        );
        content.Headers.ContentType = new("application/json");
        using var request = new HttpRequestMessage(HttpMethod.Post, SessionsPath) { Content = content };
        request.Headers.TransferEncodingChunked = true;
        using var response = await _operator.Http.SendAsync(request);
        response.StatusCode.ShouldBe(HttpStatusCode.RequestEntityTooLarge);
    }

    [Theory]
    [InlineData("text/plain")]
    [InlineData("application/x-www-form-urlencoded")]
    [InlineData("application/yaml")]
    public async Task RequestBody_UnsupportedContentType_Returns415(string type) =>
        (await _operator.PostRawAsync(SessionsPath, "{}", type)).ShouldBeProblem(415, "unsupported_media_type");

    [Fact]
    public async Task Traceparent_Valid_IsContinuedAndReturned()
    {
        var response = await _operator.GetAsync("/api/v1/executions/999999999", ("traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"));
        response.Headers["traceparent"].ShouldStartWith("00-4bf92f3577b34da6a3ce929d0e0e4736-");
        response["trace_id"].GetString().ShouldBe("4bf92f3577b34da6a3ce929d0e0e4736");
    }

    [Fact]
    public async Task Traceparent_Malformed_StartsNewTrace()
    {
        var response = await _operator.GetAsync(SessionsPath, ("traceparent", "00-zzz"));
        response.Status.ShouldBe(200);
        response.Headers["traceparent"].Length.ShouldBe(55);
    }

    [Theory]
    [InlineData("/api/v1/me")]
    [InlineData("/api/v1/no-such-route")]
    public async Task Response_AnyStatus_StatesTheVersionAndFormat(string path)
    {
        var response = await _operator.GetAsync(path);
        response.Headers["Cavra-Version"].ShouldBe(ProductVersion.Number);
        response.Headers["Cavra-Format"].ShouldBe($"{FormatLevel.Newest}");
    }

    [Theory]
    [InlineData("limit=0", "limit")]
    [InlineData("runbook_ids=rb-a", "runbook_ids")]
    [InlineData("limit=201", "limit")]
    [InlineData("limit=x", "limit")]
    [InlineData("limit=-1", "limit")]
    [InlineData("limit=1&limit=2", "limit")]
    [InlineData("cursor=nonsense", "cursor")]
    [InlineData("cursor=%00", "cursor")]
    [InlineData("state=running", "state")]
    [InlineData("environment=production", "environment")]
    [InlineData("since=yesterday", "since")]
    public async Task ListQuery_InvalidParameter_Returns400NamingParameter(string query, string field) =>
        (await _operator.GetAsync($"{SessionsPath}?{query}")).ShouldHaveFieldError(field);
}
