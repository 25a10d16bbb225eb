using System.CommandLine;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Cavra.Actors.Cli;

/// <summary>
/// Hands commands over from the native CLI to the managed CLI. The same sources build both: the packaged <c>cavra</c> is compiled ahead of
/// time for fast startup. For commands that need the .NET runtime or would make the native binary large, it transparently replaces its
/// process with the managed CLI.
/// </summary>
internal static partial class ManagedCliLauncher
{
    private const int SigPipe = 13;

    /// <summary>
    /// Whether the current process is the managed CLI. The AOT compiler treats this as false and trims the code that it guards.
    /// </summary>
    [FeatureGuard(typeof(RequiresDynamicCodeAttribute))]
    [FeatureGuard(typeof(RequiresUnreferencedCodeAttribute))]
    internal static bool IsManagedProcess => RuntimeFeature.IsDynamicCodeSupported;

    /// <summary>Makes a command run in the managed CLI. Add the command's arguments and options before calling this method.</summary>
    internal static Command DelegateToManagedCli(this Command command)
    {
        command.SetAction(_ => ExecManagedCli());
        return command;
    }

    private static int ExecManagedCli()
    {
        if (!OperatingSystem.IsLinux()) throw new PlatformNotSupportedException("The native CLI is built only for Linux.");
        var program = Path.Combine(AppContext.BaseDirectory, "Cavra.Actors.Cli");
        // Restore the default SIGPIPE handling. An ignored signal would stay ignored in the managed CLI and in every process that it
        // starts.
        SetSignalHandler(SigPipe, 0);
        NativeExecv(program, [program, .. Environment.GetCommandLineArgs().Skip(1), null]);
        throw new CliFailureException($"cannot start {program}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "execv", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int NativeExecv(string program, string?[] arguments);

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "signal")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint SetSignalHandler(int signal, nint handler);
}
