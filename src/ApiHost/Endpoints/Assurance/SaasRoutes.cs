using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Assurance;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>Endpoints of the public SaaS contract. They require no authentication and have no side effects.</summary>
internal static class SaasRoutes
{
    public static void Map(IEndpointRouteBuilder routes)
    {
        var open = routes.MapGroup("/saas").AllowAnonymous();
        open.Get(
            "/control-plane/contract",
            context => Answer(context, SaasContract.Description()),
            new RouteDoc("Get the public SaaS contract") { AnswerExample = AssuranceExamples.Contract }
        );
        open.Post(
            "/operating-automation",
            context => Pair(context, SaasRequest.Automation, fields => SaasContract.OperatingAutomation(SaasAutomation.Read(fields), NewId())),
            new RouteDoc("Evaluate a request to automate SaaS operations")
            {
                AnswerExample = AssuranceExamples.Pair,
                PlainErrors = true,
                Body = Body("SaasAutomationRequest", static fields => SaasAutomation.Read(fields)),
                BodyExample = """{"tenant_id":"tenant-demo"}""",
            }
        );
        open.Post(
            "/operating-automation/worker-handoff",
            context => Pair(context, SaasRequest.Handoff, fields => SaasContract.WorkerHandoff(SaasHandoff.Read(fields), NewId())),
            new RouteDoc("Evaluate a request to hand off recurring checks to workers")
            {
                AnswerExample = AssuranceExamples.Pair,
                PlainErrors = true,
                Body = Body("SaasHandoffRequest", static fields => SaasHandoff.Read(fields)),
                BodyExample = """{"tenant_id":"tenant-demo","worker_mode":"dry_run"}""",
            }
        );
    }

    /// <summary>Builds the OpenAPI body description of a SaaS request, covering both the plain and the wrapped forms.</summary>
    public static BodyDoc Body(string name, Action<PublicFields> read) => new(name, () => SaasRequest.Shape(read));

    private static async Task Pair(HttpContext context, Func<JsonElement, PublicFields> read, Func<PublicFields, JsonObject> make)
    {
        using var body = await AssuranceEdge.Body(context, optional: false);
        if (body is null) return;
        try
        {
            if (PublicScreen.Body(body.Root, "tenant_id", "requested_by") is { } sensitive) throw new ContractViolationException(sensitive);
            var fields = read(body.Root);
            var pair = make(fields);
            fields.RequireKnown();
            await Answer(context, pair);
        }
        catch (ContractViolationException e)
        {
            await AssuranceEdge.Wrong(context, e);
        }
    }

    private static string NewId() => SaasContract.CorrelationId(RandomNumberGenerator.GetBytes(6));

    private static Task Answer(HttpContext context, JsonObject document) =>
        Http.Answer.Bytes(context, StatusCodes.Status200OK, "application/json", Encoding.UTF8.GetBytes(AssuranceJson.Text(document)));
}
