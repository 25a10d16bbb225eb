using System.Runtime.InteropServices;

namespace Cavra.Actors.Cli;

/// <summary>Turns SIGINT, SIGTERM and SIGHUP into one cancellation token, so that the CLI can shut down gracefully.</summary>
internal static class ShutdownSignalHandler
{
    // Keep the registrations for the lifetime of the process, because they stop working when garbage-collected.
    private static readonly List<PosixSignalRegistration> Registrations = [];

    /// <summary>The number of signals received. A second signal requests an immediate stop.</summary>
    internal static int ReceivedCount { get; private set; }

    /// <summary>Whether SIGTERM or SIGHUP arrived. Unlike Ctrl-C, they do not mean that the user wants a run stopped.</summary>
    internal static bool IsTerminated { get; private set; }

    /// <summary>If set, it handles Ctrl-C, which then does not end the process.</summary>
    internal static Action? InterruptHandler { get; set; }

    internal static CancellationToken RegisterHandlers()
    {
        var source = new CancellationTokenSource();
        foreach (var signal in new[] { PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP })
        {
            Registrations.Add(PosixSignalRegistration.Create(signal, context =>
            {
                context.Cancel = true;
                if (signal == PosixSignal.SIGINT && InterruptHandler is { } handler)
                {
                    handler();
                    return;
                }

                IsTerminated |= signal != PosixSignal.SIGINT;
                ReceivedCount++;
                source.Cancel();
            }));
        }
        return source.Token;
    }
}
