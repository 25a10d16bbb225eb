using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Validation;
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
    public void Map(IEndpointRouteBuilder group) => group.MapPost("/{worker_id}/complete-step", ReportAsync)
        .WithSummary("Report a step's result in an HTTP request instead of over the worker's WebSocket or long-polling connection")
        .AcceptsSchema("StepResult", FrameSchemaProvider.BuildRequestBodySchema<StepResultFrame>)
        .WithRequestExample(
            """{"session_id":1,"assignment_id":"asg-1-1","step_number":1,"attempt":1,"status":"succeeded","exit_code":0,"execution_ms":12,"idempotency_key":"asg-1-1:1:1"}""")
        .WithResponseExample("""{"accepted":true,"duplicate":false}""")
        .ProducesErrors(ApiError.StaleAssignment, ApiError.NotFound);

    // The body is a frame, whose unknown fields are ignored.
    private async Task<ApiResult<StepResultReceipt>> ReportAsync(JsonElement body, WorkerConnectionIdentity identity)
    {
        var (frame, fault) = ParseResultFrame(body);
        if (frame is null) return FieldErrors.Refuse(fault!.Path is ['$', '.', .. var field] ? field : "body", "must be " + fault.Expected);

        using var redaction = new FrameRedactor(settings.Redaction);
        var redacted = redaction.RedactFrame((SessionFrame)WorkerFrameParser.SanitizeFrame(frame));
        var receipt = (await clients.CreateForWorker(identity).ReportFramesAsync(frame.SessionId, [redacted]))[0];
        if (receipt.Accepted) return new StepResultReceipt(Accepted: true, receipt.Duplicate);
        return Refusal.Create(
            ApiError.FromWire(receipt.Code ?? ApiError.StaleAssignment), "The result was rejected because the run is no longer assigned to this worker.");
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

/// <summary>Confirms a step's result.</summary>
/// <param name="Duplicate">Whether the server already had it.</param>
internal sealed record StepResultReceipt(bool Accepted, bool Duplicate);
