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
internal sealed class CompleteStep(AgentClients clients, ApiSettings settings)
{
    /// <summary>Records a step result and responds with <c>{accepted, duplicate}</c>.</summary>
    public async Task Handle(HttpContext context)
    {
        var identity = AgentIdentity.Of(context);
        if (!await identity.IsOwn(context, context.Request.RouteValues["worker_id"] as string)) return;
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var (frame, fault) = Read(body.Root);
        if (frame is null)
        {
            await ProblemAnswer.Invalid(context, fault!.Path is ['$', '.', .. var field] ? field : "body", "must be " + fault.Expected);
            return;
        }

        using var redaction = new FrameRedaction(settings.Redaction);
        var receipts = await clients.Of(identity).Report(frame.SessionId, [redaction.Pass((SessionFrame)FrameCheck.Clean(frame))]);
        var receipt = receipts[0];
        if (!receipt.Accepted)
            await ProblemAnswer.Write(
                context,
                ApiError.FromWire(receipt.Code ?? ApiError.StaleAssignment),
                "The result was rejected because the run is no longer assigned to this worker."
            );
        else
            await Answer.Bytes(
                context,
                StatusCodes.Status200OK,
                "application/json",
                Encoding.UTF8.GetBytes($$"""{"accepted":true,"duplicate":{{(receipt.Duplicate ? "true" : "false")}}}""")
            );
    }

    private static (StepResultFrame? Frame, FrameFault? Fault) Read(JsonElement body)
    {
        try
        {
            var frame = body.Deserialize(Wire<StepResultFrame>.Info)!;
            return FrameCheck.Fault(frame) is { } fault ? (null, fault) : (frame, null);
        }
        catch (JsonException e)
        {
            return (null, FrameFault.Of(FrameKind.All.Single(k => k.Type == typeof(StepResultFrame)), body, e));
        }
    }
}
