using System.Net.Mime;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Assurance;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>Endpoints of the public SaaS contract. They require no authentication and have no side effects.</summary>
internal static class SaasContractEndpoints
{
    public static void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/saas").AllowAnonymous();
        group.MapGet("/control-plane/contract", GetContract)
            .WithSummary("Get the public SaaS API contract")
            .WithResponseExample(AssuranceExamples.SaasContractDescription);

        var requests = group.MapGroup("/operating-automation").WithPlainErrors().WithResponseExample(AssuranceExamples.SaasRequestResponse);
        requests.MapPost("", SimulateAutomation)
            .WithSummary("Simulate a request to automate operations for a hosted Cavra service. Returns a sample response and changes nothing")
            .AcceptsSchema("SaasAutomationRequest", () => SaasRequestParser.BuildBodyShape(fields => SaasAutomationRequest.FromFields(fields)))
            .WithRequestExample("""{"tenant_id":"tenant-demo"}""");
        requests.MapPost("/worker-handoff", SimulateHandoff)
            .WithSummary("Simulate a request to schedule recurring checks in a hosted Cavra service. Returns a sample response and changes nothing")
            .AcceptsSchema("SaasHandoffRequest", () => SaasRequestParser.BuildBodyShape(fields => SaasHandoffRequest.FromFields(fields)))
            .WithRequestExample("""{"tenant_id":"tenant-demo","worker_mode":"dry_run"}""");
    }

    private static ContentHttpResult GetContract() => ToResult(SaasContractBuilder.BuildContractDescription());

    private static IResult SimulateAutomation(JsonElement body) => Simulate(
        body, SaasRequestParser.ParseAutomationFields,
        fields => SaasContractBuilder.BuildOperatingAutomation(SaasAutomationRequest.FromFields(fields), CreateCorrelationId()));

    private static IResult SimulateHandoff(JsonElement body) => Simulate(
        body, SaasRequestParser.ParseHandoffFields,
        fields => SaasContractBuilder.BuildWorkerHandoff(SaasHandoffRequest.FromFields(fields), CreateCorrelationId()));

    private static IResult Simulate(
        JsonElement body, Func<JsonElement, PublicFieldReader> readFields, Func<PublicFieldReader, JsonObject> buildDocument)
    {
        if (SensitiveDataGuard.FindViolationInBody(body, "tenant_id", "requested_by") is { } secretError)
            return new PlainError(ApiError.ValidationFailed, secretError);
        try
        {
            var fields = readFields(body);
            var document = buildDocument(fields);
            fields.ThrowIfUnknownFields();
            return ToResult(document);
        }
        catch (ContractViolationException e)
        {
            return new PlainError(ApiError.ValidationFailed, e.Message);
        }
    }

    private static string CreateCorrelationId() => SaasContractBuilder.CreateCorrelationId(RandomNumberGenerator.GetBytes(6));

    private static ContentHttpResult ToResult(JsonObject document) =>
        TypedResults.Text(AssuranceJsonSerializer.Serialize(document), MediaTypeNames.Application.Json);
}
