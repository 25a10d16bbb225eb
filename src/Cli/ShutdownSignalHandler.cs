using System.Runtime.InteropServices;

namespace Cavra.Actors.Cli;

/// <summary>Turns SIGINT, SIGTERM and SIGHUP into one cancellation token, so that the CLI can shut down gracefully.</summary>
internal static class ShutdownSignalHandler
{
    // Keep the registrations for the lifetime of the process, because they stop working when garbage-collected.
    private static readonly List<PosixSignalRegistration> Registrations = [];

    private static readonly CancellationTokenSource Shutdown = new();

    /// <summary>The number of signals received. A second signal requests an immediate stop.</summary>
    internal static int ReceivedCount { get; private set; }

    /// <summary>Whether SIGTERM or SIGHUP arrived, or the terminal closed. Unlike Ctrl-C, that is no request to stop a run.</summary>
    internal static bool IsTerminated { get; private set; }

    /// <summary>If set, it handles Ctrl-C, which then does not end the process.</summary>
    internal static Action? InterruptHandler { get; set; }

    /// <summary>Cancels the command because its terminal has closed. Only some processes on a terminal get SIGHUP for that.</summary>
    internal static void Terminate()
    {
        IsTerminated = true;
        // The caller can hold a lock of the console, so the callbacks run on another thread.
        _ = Shutdown.CancelAsync();
    }

    internal static CancellationToken RegisterHandlers()
    {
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
                Shutdown.Cancel();
            }));
        }
        return Shutdown.Token;
    }
}
