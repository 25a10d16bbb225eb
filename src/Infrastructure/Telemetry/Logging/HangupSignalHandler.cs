using System.Runtime.InteropServices;

namespace Cavra.Actors.Telemetry.Logging;

/// <summary>Handles SIGHUP, which would otherwise terminate the process.</summary>
internal static partial class HangupSignalHandler
{
    private const int SignalNumber = 1;
    private const nint DefaultAction = 0;
    private const string StatusFile = "/proc/self/status";
    private const string IgnoredSignalsPrefix = "SigIgn:";

    internal static IDisposable RegisterHandler(Action handler)
    {
        // .NET installs no handler for a signal that the process inherited as ignored, as it does under nohup.
        if (IsSighupIgnored()) SetSignalAction(SignalNumber, DefaultAction);
        return PosixSignalRegistration.Create(PosixSignal.SIGHUP, context =>
        {
            context.Cancel = true;
            handler();
        });
    }

    private static bool IsSighupIgnored() =>
        File.Exists(StatusFile)
        && File.ReadLines(StatusFile).FirstOrDefault(line => line.StartsWith(IgnoredSignalsPrefix, StringComparison.Ordinal)) is { } mask
        && (Convert.ToInt32(mask[^1..], 16) & (1 << (SignalNumber - 1))) != 0;

    [LibraryImport("libc", EntryPoint = "signal")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint SetSignalAction(int signal, nint action);
}
