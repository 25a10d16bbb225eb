using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Assurance;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>Endpoints of the public SaaS contract. They require no authentication and have no side effects.</summary>
internal static class SaasContractEndpoints
{
    public static void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/saas").AllowAnonymous();
        group.MapGet("/control-plane/contract", context => WriteDocumentAsync(context, SaasContractBuilder.BuildContractDescription()))
            .WithSummary("Get the public SaaS API contract")
            .WithResponseExample(AssuranceExamples.SaasContractDescription);

        var requests = group.MapGroup("/operating-automation").WithPlainErrors().WithResponseExample(AssuranceExamples.SaasRequestResponse);
        requests.MapPost("", SimulateAutomationAsync)
            .WithSummary("Simulate a request to automate operations for a hosted Cavra service. Returns a sample response and changes nothing")
            .AcceptsSchema("SaasAutomationRequest", () => SaasRequestParser.BuildBodyShape(fields => SaasAutomationRequest.FromFields(fields)))
            .WithRequestExample("""{"tenant_id":"tenant-demo"}""");
        requests.MapPost("/worker-handoff", SimulateHandoffAsync)
            .WithSummary("Simulate a request to schedule recurring checks in a hosted Cavra service. Returns a sample response and changes nothing")
            .AcceptsSchema("SaasHandoffRequest", () => SaasRequestParser.BuildBodyShape(fields => SaasHandoffRequest.FromFields(fields)))
            .WithRequestExample("""{"tenant_id":"tenant-demo","worker_mode":"dry_run"}""");
    }

    private static Task SimulateAutomationAsync(HttpContext context) => HandleContractRequestAsync(
        context, SaasRequestParser.ParseAutomationFields,
        fields => SaasContractBuilder.BuildOperatingAutomation(SaasAutomationRequest.FromFields(fields), CreateCorrelationId()));

    private static Task SimulateHandoffAsync(HttpContext context) => HandleContractRequestAsync(
        context, SaasRequestParser.ParseHandoffFields,
        fields => SaasContractBuilder.BuildWorkerHandoff(SaasHandoffRequest.FromFields(fields), CreateCorrelationId()));

    private static async Task HandleContractRequestAsync(
        HttpContext context, Func<JsonElement, PublicFieldReader> readFields, Func<PublicFieldReader, JsonObject> buildDocument)
    {
        using var body = await AssuranceRequestHandler.ReadBodyOrWriteErrorAsync(context, optional: false);
        if (body is null) return;
        try
        {
            if (SensitiveDataGuard.FindViolationInBody(body.RootElement, "tenant_id", "requested_by") is { } secretError)
                throw new ContractViolationException(secretError);
            var fields = readFields(body.RootElement);
            var document = buildDocument(fields);
            fields.ThrowIfUnknownFields();
            await WriteDocumentAsync(context, document);
        }
        catch (ContractViolationException e)
        {
            await AssuranceRequestHandler.WriteContractViolationAsync(context, e);
        }
    }

    private static string CreateCorrelationId() => SaasContractBuilder.CreateCorrelationId(RandomNumberGenerator.GetBytes(6));

    private static Task WriteDocumentAsync(HttpContext context, JsonObject document) =>
        ApiResponseWriter.WriteBytesAsync(
            context, StatusCodes.Status200OK, "application/json", Encoding.UTF8.GetBytes(AssuranceJsonSerializer.Serialize(document)));
}
