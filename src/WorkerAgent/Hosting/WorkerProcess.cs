using Cavra.Actors.Installation.Runtime;
using Cavra.Actors.Policy.Rules;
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
internal static partial class WorkerProcess
{
    private const int Refused = 1;
    private const int Unusable = 2;
    private static readonly TimeSpan LongestEnd = TimeSpan.FromSeconds(2);

    internal static async Task<int> Run(string[] args)
    {
        if (args is ["--help"] or ["-h"])
        {
            Console.WriteLine(WorkerSettings.Usage);
            return 0;
        }

        if (args is ["--apparmor-profile"])
        {
            Console.Write(AppArmor.Text());
            return 0;
        }

        if (args is [SandboxReport.Verb, .. var check])
            return await SandboxReport.Run(check);

        // Internal modes that the worker itself launches inside a sandbox or its network namespace.
        if (args is [SandboxProbe.Verb, .. var probe])
            return SandboxProbe.Run(probe);
        if (args is [ConnectorProgram.Verb, .. var command])
            return await ConnectorProgram.Run(command);
        if (args is [ListenHelper.Verb, .. var ends])
            return ListenHelper.Serve(ends);
        try
        {
            if (args is [ConnectorReport.Verb, .. var rest])
                return await ConnectorReport.Run(rest, Console.Out);
            var settings = WorkerSettings.Read(args, Directory.GetCurrentDirectory());
            using var logs = WorkerLogs.Open(settings.Agent.Name, settings.Log, settings.Configuration);
            using var traces = TraceExport.Start("cavra-worker", settings.Agent.Name);
            using var memory = IdleMemory.Start();
            return await Run(settings, logs);
        }
        catch (Exception error) when (error is AgentStartException or PolicyDataException or FileNotFoundException or InvalidDataException)
        {
            await Console.Error.WriteLineAsync($"worker: {error.Message}");
            return Unusable;
        }
    }

    private static async Task<int> Run(WorkerSettings settings, ILoggerFactory logs)
    {
        var log = logs.CreateLogger("Worker");
        using var certificates = WorkerCertificates.Open(settings, log);
        void LogProblem(string problem) => LogBadFrame(log, problem);
        var server = settings.Gateways.IsEmpty
            ? new HttpAgentServer(settings.Agent.Name, settings.Api, certificates.ForClient(), settings.Ping, LogProblem)
            : GrainAgentServer.Create(settings, certificates, LogProblem);
        var policy = new EvaluatedPolicy(PolicyDataSource.Open(settings.PolicyData, TimeProvider.System));
        // Handle signals before the first sandbox probe starts. Otherwise a signal could kill the process and orphan that sandbox.
        using var signals = new StopSignals();
        var starting = Agent.Start(settings.Agent, server, policy, TimeProvider.System, logs);
        if (await Task.WhenAny(starting, signals.First) != starting)
            return await ImmediateExit.Run(settings.Agent.DataFolder);
        var agent = await starting;
        var code = Refused;
        try
        {
            return code = await Serve(agent, settings, signals, log);
        }
        finally
        {
            // Limit the shutdown time: a sandbox verification in progress can take seconds, and a service manager may not wait that long.
            var ended = agent.DisposeAsync().AsTask();
            if (await Task.WhenAny(ended, Task.Delay(LongestEnd)) != ended)
                await ImmediateExit.Run(settings.Agent.DataFolder, code);
            await ended;
        }
    }

    private static async Task<int> Serve(Agent agent, WorkerSettings settings, StopSignals signals, ILogger log)
    {
        LogStarted(log, settings.Agent.Name, Environment.ProcessId, string.Join(',', agent.Profiles), settings.Agent.NoopExecutor);
        try
        {
            if (await Task.WhenAny(agent.Completion, signals.First) == agent.Completion)
                await agent.Completion;
        }
        catch (AgentServerException error)
        {
            LogRefused(log, error.Code, error.Message);
            await Console.Error.WriteLineAsync($"worker: the server rejected {settings.Agent.Name} ({error.Code}): {error.Message}");
            return Refused;
        }

        LogDraining(log, settings.Agent.Name);
        await agent.Drain(signals.Second);
        LogStopped(log, settings.Agent.Name);
        return 0;
    }

    [LoggerMessage(3301, LogLevel.Information, "worker {WorkerId} started, pid {Pid}; sandbox profiles: {Profiles}; no-op executor: {Noop}")]
    private static partial void LogStarted(ILogger logger, string workerId, int pid, string profiles, bool noop);

    [LoggerMessage(3302, LogLevel.Information, "worker {WorkerId} is draining")]
    private static partial void LogDraining(ILogger logger, string workerId);

    [LoggerMessage(3303, LogLevel.Information, "worker {WorkerId} stopped")]
    private static partial void LogStopped(ILogger logger, string workerId);

    [LoggerMessage(3304, LogLevel.Error, "the server rejected this worker ({Code}): {Problem}")]
    private static partial void LogRefused(ILogger logger, string code, string problem);

    [LoggerMessage(3305, LogLevel.Warning, "could not parse a protocol message: {Problem}")]
    private static partial void LogBadFrame(ILogger logger, string problem);
}
