using System.Diagnostics;
using Cavra.Actors.Cli.Dev.Demo.Machines;
using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Demo.Kube;

/// <summary>Starts and stops the background process that runs the demo cluster. The cluster's contents are discarded when it stops.</summary>
internal static class DemoKubeLauncher
{
    /// <summary>The hidden option that makes <c>cavra demo kube</c> the background process. Its value is the cluster's folder.</summary>
    internal const string ServeOption = "--serve";

    private const string DetachScript = """setsid "$@" >cavra.log 2>&1 </dev/null & echo $! >pid""";
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Starts the cluster unless it is running, and waits until it is ready.</summary>
    internal static async Task<DemoKubeFiles> StartAsync(CliContext context, DataDirectory data, CancellationToken cancellationToken)
    {
        using var demoLock = DemoHostFileLock.TryAcquire(data.DemoLockFile)
            ?? throw new CliFailureException("demo_busy: Another demo command is running. Try again when it has finished.");
        var files = new DemoKubeFiles(data.DemoKubeDirectory);
        if (FindProcessId(files) is null)
        {
            await context.Error.WriteLineAsync("cavra: starting the Kubernetes control plane");
            await StopAsync(context, data);
            Directory.CreateDirectory(files.Folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            var program = Environment.ProcessPath!;
            string[] self = Path.GetFileName(program) == "dotnet" ? [program, Path.Combine(AppContext.BaseDirectory, "Cavra.Actors.Cli.dll")] : [program];
            using var launcher = Process.Start(
                new ProcessStartInfo("sh", ["-c", DetachScript, "sh", .. self, "demo", "kube", ServeOption, files.Folder]) { WorkingDirectory = files.Folder })!;
            await launcher.WaitForExitAsync(cancellationToken);
        }

        var started = context.Time.GetTimestamp();
        while (!File.Exists(files.ReadyFile))
        {
            await context.Delay(TimeSpan.FromMilliseconds(200), cancellationToken);
            if (FindProcessId(files) is null || context.Time.GetElapsedTime(started) > StartTimeout)
            {
                await KillAsync(context, files);
                throw new CliFailureException($"demo_start_failed: The Kubernetes control plane did not start. See the logs in {files.Folder}.");
            }
        }

        return files;
    }

    /// <summary>Stops the cluster and deletes its files. Returns false if it was not running.</summary>
    internal static async Task<bool> StopAsync(CliContext context, DataDirectory data)
    {
        var files = new DemoKubeFiles(data.DemoKubeDirectory);
        var wasRunning = await KillAsync(context, files);
        if (Directory.Exists(files.Folder)) Directory.Delete(files.Folder, recursive: true);
        return wasRunning;
    }

    /// <summary>Stops the cluster together with its Cavra instance. An error is printed, so that it cannot keep the instance from stopping.</summary>
    internal static async Task TryStopAsync(CliContext context, DataDirectory data)
    {
        try
        {
            if (await StopAsync(context, data)) await context.Out.WriteLineAsync("cavra: stopped the demo cluster");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            await context.Error.WriteLineAsync($"cavra: could not remove the demo cluster: {e.Message}");
        }
    }

    private static async Task<bool> KillAsync(CliContext context, DemoKubeFiles files)
    {
        if (FindProcessId(files) is not { } pid) return false;
        PosixProcessHelper.SendSignal(pid, PosixProcessHelper.SigTerm);
        if (!await PosixProcessHelper.WaitForExitAsync(() => FindProcessId(files) is not null, StopTimeout, context))
            PosixProcessHelper.SendSignal(pid, PosixProcessHelper.SigKill);
        return true;
    }

    // The command line must name this folder, because another process may have reused the ID.
    private static int? FindProcessId(DemoKubeFiles files) =>
        File.Exists(files.PidFile) && int.TryParse(File.ReadAllText(files.PidFile), CultureInfo.InvariantCulture, out var pid)
        && PosixProcessHelper.IsRunning(pid, $"{ServeOption}\0{files.Folder}\0")
            ? pid
            : null;
}
