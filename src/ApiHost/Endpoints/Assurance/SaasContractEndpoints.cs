using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Assurance;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>Endpoints of the public SaaS contract. They require no authentication and have no side effects.</summary>
internal static class SaasContractEndpoints
{
    public static void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/saas").AllowAnonymous();
        group.MapGet(
            "/control-plane/contract",
            context => WriteDocumentAsync(context, SaasContractBuilder.BuildContractDescription()),
            new RouteDoc("Get the public SaaS API contract") { ResponseExample = AssuranceExamples.SaasContractDescription }
        );
        group.MapPost(
            "/operating-automation",
            context => HandleContractRequestAsync(context, SaasRequestParser.ParseAutomationFields,
                fields => SaasContractBuilder.BuildOperatingAutomation(SaasAutomationRequest.FromFields(fields), CreateCorrelationId())),
            new RouteDoc("Simulate a request to automate operations for a hosted Cavra service. Returns a sample response and changes nothing")
            {
                ResponseExample = AssuranceExamples.SaasRequestResponse,
                UsesPlainErrors = true,
                Body = CreateBodyDoc("SaasAutomationRequest", static fields => SaasAutomationRequest.FromFields(fields)),
                BodyExample = """{"tenant_id":"tenant-demo"}""",
            }
        );
        group.MapPost(
            "/operating-automation/worker-handoff",
            context => HandleContractRequestAsync(context, SaasRequestParser.ParseHandoffFields,
                fields => SaasContractBuilder.BuildWorkerHandoff(SaasHandoffRequest.FromFields(fields), CreateCorrelationId())),
            new RouteDoc("Simulate a request to schedule recurring checks in a hosted Cavra service. Returns a sample response and changes nothing")
            {
                ResponseExample = AssuranceExamples.SaasRequestResponse,
                UsesPlainErrors = true,
                Body = CreateBodyDoc("SaasHandoffRequest", static fields => SaasHandoffRequest.FromFields(fields)),
                BodyExample = """{"tenant_id":"tenant-demo","worker_mode":"dry_run"}""",
            }
        );
    }

    /// <summary>Builds the OpenAPI body description of a SaaS request, covering both the plain and the wrapped forms.</summary>
    public static RequestBodyDoc CreateBodyDoc(string schemaName, Action<PublicFieldReader> read) =>
        new(schemaName, () => SaasRequestParser.BuildBodyShape(read));

    private static async Task HandleContractRequestAsync(
        HttpContext context, Func<JsonElement, PublicFieldReader> readFields, Func<PublicFieldReader, JsonObject> buildDocument)
    {
        using var body = await AssuranceRequestHandler.ReadBodyOrWriteErrorAsync(context, optional: false);
        if (body is null) return;
        try
        {
            if (SensitiveDataGuard.FindViolationInBody(body.Root, "tenant_id", "requested_by") is { } secretError)
                throw new ContractViolationException(secretError);
            var fields = readFields(body.Root);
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
        Http.ApiResponseWriter.WriteBytesAsync(
            context, StatusCodes.Status200OK, "application/json", Encoding.UTF8.GetBytes(AssuranceJsonSerializer.Serialize(document)));
}
