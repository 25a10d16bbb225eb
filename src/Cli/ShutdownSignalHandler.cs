using System.Runtime.InteropServices;

namespace Cavra.Actors.Cli;

/// <summary>Turns SIGINT, SIGTERM and SIGHUP into one cancellation token, so that the CLI can shut down gracefully.</summary>
internal static class ShutdownSignalHandler
{
    // Keep the registrations for the lifetime of the process, because they stop working when garbage-collected.
    private static readonly List<PosixSignalRegistration> Registrations = [];

    /// <summary>The number of signals received. A second signal requests an immediate stop.</summary>
    internal static int ReceivedCount { get; private set; }

    internal static CancellationToken RegisterHandlers()
    {
        var source = new CancellationTokenSource();
        foreach (var signal in new[] { PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP })
        {
            Registrations.Add(PosixSignalRegistration.Create(signal, context =>
            {
                context.Cancel = true;
                ReceivedCount++;
                source.Cancel();
            }));
        }
        return source.Token;
    }
}
