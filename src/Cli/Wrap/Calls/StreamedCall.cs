using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Wrap.Calls;

/// <summary>Gives a drop-in's call its standard input, and delivers its output as a download if that is not text.</summary>
internal static class StreamedCall
{
    /// <param name="request">The request that the call's <see cref="WrappedCall.PrepareAsync"/> returns.</param>
    internal static async Task<WrappedCall> WithStreamsAsync(
        this WrappedCall call, CallContext context, CommandOfHandRequest request, PipedData input)
    {
        // A long input has no hash until it has been sent, so even a call that joins an earlier run uploads it.
        if (await input.UploadAsync(context.Api, request) is { } upload)
        {
            var fingerprint = WrappedCall.ComputeFingerprint(context.Settings.Id, [call.Fingerprint, upload.Sha256]);
            call = AddFinish(call with { Fingerprint = fingerprint }, _ => upload.ReleaseAsync(context.Api));
        }

        var output = new OutputDownload(context.Api, context.Console);
        if (call.Effect != CallEffect.Unknown || !await output.TryAddAsync(request, new(call.Ticket, null)))
            return call;

        // Unlike a copy, the command may change something.
        return AddFinish(call with { Effect = CallEffect.Change }, output.WriteAsync);
    }

    private static WrappedCall AddFinish(WrappedCall call, Func<long, Task> finish) => call with
    {
        FinishAsync = async run =>
        {
            if (call.FinishAsync is { } earlier)
                await earlier(run);
            await finish(run);
        },
    };
}
