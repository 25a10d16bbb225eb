using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Endpoints.Hooks;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.ApiHost.Tests.Http;

/// <summary>Serves a request record with one added property through the API's own conventions, without a database or cluster.</summary>
public sealed class RequestRecordTests
{
    [Fact]
    public async Task RequestRecord_OneAddedProperty_IsBoundValidatedAndDescribed()
    {
        await using var app = await StartServerAsync();
        using var http = new HttpClient { BaseAddress = new(app.Urls.Single()) };

        var bound = await PostAsync(http, """{"grace_minutes":7}""");
        var defaulted = await PostAsync(http, """{"grace_minutes":null}""");
        var outOfRange = await PostAsync(http, """{"grace_minutes":61}""");
        var allInvalid = await PostAsync(http, """{"secret":1,"grace_minutes":"7","grace_minute":7}""");
        var document = JsonNode.Parse(await http.GetStringAsync(new Uri("/openapi/v1.json", UriKind.Relative)))!;

        ((int)bound["grace_minutes"]!).ShouldBe(7);
        ((int)defaulted["grace_minutes"]!).ShouldBe(5);
        ListInvalidFields(outOfRange).ShouldBe(["grace_minutes"]);
        ListInvalidFields(allInvalid).ShouldBe(["grace_minute", "grace_minutes", "secret"]);
        var described = document["components"]!["schemas"]![nameof(ExtendedRequest)]!["properties"]!["grace_minutes"]!;
        ((int)described["minimum"]!, (int)described["maximum"]!, (string)described["description"]!).ShouldBe((1, 60, "The added field"));
    }

    private static async Task<WebApplication> StartServerAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddApiDocument().AddRequestBinding();
        var app = builder.Build();
        var routes = app.MapApiGroup();
        routes.MapPost("/echo", ApiResult<Echo> (ExtendedRequest request) => new Echo(request.GraceMinutes)).WithSummary("Echo").AllowAnonymous();
        routes.MapDocumentEndpoints();
        await app.StartAsync();
        return app;
    }

    private static async Task<JsonNode> PostAsync(HttpClient http, string body)
    {
        using var content = new StringContent(body, Encoding.UTF8, "application/json");
        using var response = await http.PostAsync(new Uri("/echo", UriKind.Relative), content);
        return JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
    }

    private static IEnumerable<string> ListInvalidFields(JsonNode problem)
    {
        ((string?)problem["code"]).ShouldBe("validation_failed");
        return problem["errors"]!.AsObject().Select(error => error.Key);
    }

    internal sealed record ExtendedRequest : HookSecretRequest
    {
        [Range(1, 60), Description("The added field")]
        public int GraceMinutes { get; init; } = 5;
    }

    internal sealed record Echo(int GraceMinutes);
}
