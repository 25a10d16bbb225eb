using Cavra.Actors.Installation.Diagnostics;
using Cavra.Actors.Installation.Runtime;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Telemetry.Tracing;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Connectors;
using Cavra.Actors.WorkerAgent.Logging;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Sandbox.Probes;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>The entry point of a standalone worker. The first SIGTERM or SIGINT drains the worker, and a second stops it immediately.</summary>
internal static partial class WorkerEntryPoint
{
    private const int RejectedExitCode = 1;
    private const int StartupErrorExitCode = 2;
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(2);

    internal static async Task<int> RunAsync(string[] args)
    {
        if (args is ["--help"] or ["-h"])
        {
            Console.WriteLine(WorkerProcessSettings.Usage);
            return 0;
        }

        if (args is ["--apparmor-profile"])
        {
            Console.Write(AppArmorProfileManager.BuildProfileText());
            return 0;
        }

        if (args is [SandboxCheckCommand.ModeArgument, .. var checkArgs])
            return await SandboxCheckCommand.RunAsync(checkArgs);

        // Internal modes that the worker itself launches inside a sandbox or its network namespace.
        if (args is [SandboxProbeProgram.ModeArgument, .. var probeArgs])
            return SandboxProbeProgram.Run(probeArgs);
        if (args is [ConnectorProgram.ModeArgument, .. var command])
            return await ConnectorProgram.RunAsync(command);
        if (args is [NamespaceListenerHelper.ModeArgument, .. var endpoints])
            return NamespaceListenerHelper.RunHelperProcess(endpoints);
        try
        {
            if (args is [WorkerCheckCommand.ModeArgument, .. var workerArgs])
                return await WorkerCheckCommand.RunAsync(workerArgs, Console.Out);
            if (args is [WorkerReport.ModeArgument, .. var reportArgs])
                return await WorkerCheckCommand.PrintReportAsync(reportArgs, Console.Out);
            var settings = WorkerProcessSettings.Load(args, Directory.GetCurrentDirectory());
            using var logs = WorkerLoggingSetup.CreateLoggerFactory(settings.Options.Name, settings.LogPath, settings.Configuration);
            using var traces = OtlpTracing.StartExport("cavra-worker", settings.Options.Name);
            using var memory = IdleMemoryTrimmer.Start();
            return await RunWorkerAsync(settings, logs);
        }
        catch (Exception error) when (error is WorkerStartupException or PolicyDataException or FileNotFoundException or InvalidDataException)
        {
            await Console.Error.WriteLineAsync($"worker: {error.Message}");
            return StartupErrorExitCode;
        }
    }

    private static async Task<int> RunWorkerAsync(WorkerProcessSettings settings, ILoggerFactory loggerFactory)
    {
        var log = loggerFactory.CreateLogger("Worker");
        using var certificates = WorkerCertificateLoader.LoadCertificates(settings, log);
        await using var renewer = new WorkerCertificateRenewer(settings, certificates, log);
        var identityLabels = WorkerCertificateLoader.CreateIdentityLabels(settings, certificates.Current);
        void OnInvalidFrame(string problem) => LogInvalidFrame(log, problem);
        var server = settings.Gateways.IsEmpty
            ? new HttpOrchestratorClient(
                settings.Options.Name, settings.ApiUrls, certificates.CreateTlsClientOptions(), settings.PingInterval, OnInvalidFrame,
                settings.Proxy)
            : GrainOrchestratorClient.Create(settings, certificates, OnInvalidFrame);
        var ownPolicy = PolicyDataProvider.Open(settings.PolicyDataPath, TimeProvider.System);
        var policyLabel = ownPolicy.FilePath is not null ? WorkerPolicyLabel.ForFile(ownPolicy.Current)
            : settings.FollowsAcceptedPolicy ? WorkerPolicyLabel.Accepted
            : WorkerPolicyLabel.Default;
        var policy = new WorkerStepPolicyEvaluator(ownPolicy, policyLabel == WorkerPolicyLabel.Accepted, settings.AcceptsTeamPreset);
        // Handle signals before the first sandbox probe starts. Otherwise a signal could kill the process and orphan that sandbox.
        using var signals = new ShutdownSignalListener();
        var options = settings.Options with { PolicyLabel = policyLabel, IdentityLabels = identityLabels };
        if (settings.AcceptsTeamPreset || WorkerPresetRules.IsConsentRequired(ownPolicy.Current.WithWholePreset))
            options = options with { Capabilities = [.. options.Capabilities, WorkerPresetRules.Capability] };
        var startTask = WorkerRuntime.StartAsync(options, server, policy, TimeProvider.System, loggerFactory);
        if (await Task.WhenAny(startTask, signals.FirstSignal) != startTask)
            return await WorkerProcessTerminator.KillSandboxesAndExitAsync(settings.Options.DataFolder);
        var worker = await startTask;
        _ = StartupWarmUp.RunIfEnabledAsync(_ => WorkerWarmUp.RunAsync(options.Redaction), e => LogWarmUpFailed(log, e.Message));
        var exitCode = RejectedExitCode;
        try
        {
            return exitCode = await RunUntilShutdownAsync(worker, settings, signals, log);
        }
        finally
        {
            // Limit the shutdown time: a sandbox verification in progress can take seconds, and a service manager may not wait that long.
            var disposeTask = worker.DisposeAsync().AsTask();
            if (await Task.WhenAny(disposeTask, Task.Delay(ShutdownTimeout)) != disposeTask)
                await WorkerProcessTerminator.KillSandboxesAndExitAsync(settings.Options.DataFolder, exitCode);
            await disposeTask;
        }
    }

    private static async Task<int> RunUntilShutdownAsync(
        WorkerRuntime worker, WorkerProcessSettings settings, ShutdownSignalListener signals, ILogger log)
    {
        LogWorkerStarted(log, settings.Options.Name, Environment.ProcessId, string.Join(',', worker.Profiles), settings.Options.UseNoopExecutor);
        try
        {
            if (await Task.WhenAny(worker.Completion, signals.FirstSignal) == worker.Completion)
                await worker.Completion;
        }
        catch (OrchestratorClientException error)
        {
            LogWorkerRejected(log, error.Code, error.Message);
            await Console.Error.WriteLineAsync($"worker: the server rejected {settings.Options.Name} ({error.Code}): {error.Message}");
            return RejectedExitCode;
        }

        LogWorkerDraining(log, settings.Options.Name);
        await worker.DrainAsync(signals.SecondSignal);
        LogWorkerStopped(log, settings.Options.Name);
        return 0;
    }

    [LoggerMessage(3301, LogLevel.Information, "worker {WorkerId} started, pid {Pid}; sandbox profiles: {Profiles}; no-op executor: {Noop}")]
    private static partial void LogWorkerStarted(ILogger logger, string workerId, int pid, string profiles, bool noop);

    [LoggerMessage(3302, LogLevel.Information, "worker {WorkerId} is draining")]
    private static partial void LogWorkerDraining(ILogger logger, string workerId);

    [LoggerMessage(3303, LogLevel.Information, "worker {WorkerId} stopped")]
    private static partial void LogWorkerStopped(ILogger logger, string workerId);

    [LoggerMessage(3304, LogLevel.Error, "the server rejected this worker ({Code}): {Problem}")]
    private static partial void LogWorkerRejected(ILogger logger, string code, string problem);

    [LoggerMessage(3309, LogLevel.Information, "the warm-up did not finish, so the first command may be slow: {Problem}")]
    private static partial void LogWarmUpFailed(ILogger logger, string problem);

    [LoggerMessage(3305, LogLevel.Warning, "could not parse a protocol message: {Problem}")]
    private static partial void LogInvalidFrame(ILogger logger, string problem);
}
