using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Application.Workers.Frames;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>
/// Serves <c>POST /api/v1/agent/{worker_id}/complete-step</c>, which reports a step result without the channel, for example after a long
/// outage. The same validation and fencing apply as on the channel.
/// </summary>
internal sealed class StepResultEndpoints(WorkerGrainClientFactory clients, ApiSettings settings)
{
    /// <summary>Records a step result and responds with <c>{accepted, duplicate}</c>.</summary>
    public async Task ReportStepResultAsync(HttpContext context)
    {
        var identity = WorkerConnectionIdentity.FromHttpContext(context);
        if (!await identity.ValidateIdOrWriteProblemAsync(context, context.Request.RouteValues["worker_id"] as string)) return;
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var (frame, fault) = ParseResultFrame(body.Root);
        if (frame is null)
        {
            await ProblemResponseWriter.WriteValidationErrorAsync(context, fault!.Path is ['$', '.', .. var field]
                ? field
                : "body", "must be " + fault.Expected);
            return;
        }

        using var redaction = new FrameRedactor(settings.Redaction);
        var receipts = await clients.CreateForWorker(identity)
            .ReportFramesAsync(frame.SessionId, [redaction.RedactFrame((SessionFrame)WorkerFrameParser.SanitizeFrame(frame))]);
        var receipt = receipts[0];
        if (!receipt.Accepted)
            await ProblemResponseWriter.WriteAsync(
                context,
                ApiError.FromWire(receipt.Code ?? ApiError.StaleAssignment),
                "The result was rejected because the run is no longer assigned to this worker."
            );
        else
            await ApiResponseWriter.WriteBytesAsync(
                context,
                StatusCodes.Status200OK,
                "application/json",
                Encoding.UTF8.GetBytes($$"""{"accepted":true,"duplicate":{{(receipt.Duplicate ? "true" : "false")}}}""")
            );
    }

    private static (StepResultFrame? Frame, FrameValidationError? Fault) ParseResultFrame(JsonElement body)
    {
        try
        {
            var frame = body.Deserialize(ApiJsonTypeCache<StepResultFrame>.TypeInfo)!;
            return WorkerFrameParser.ValidateFrame(frame) is { } fault ? (null, fault) : (frame, null);
        }
        catch (JsonException e)
        {
            return (null, FrameValidationError.ForDeserializationFailure(FrameKind.All.Single(k => k.Type == typeof(StepResultFrame)), body, e));
        }
    }
}
