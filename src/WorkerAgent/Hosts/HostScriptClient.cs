using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Changes;
using Cavra.Actors.Hosts.Inspections;
using Cavra.Actors.Hosts.Scripts.Ssh;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Hosts;

/// <summary>Sends requests to <see cref="HostChangeScript"/> on one host, and reports what they changed.</summary>
/// <param name="invocation">The step's invocation for that host.</param>
internal sealed class HostScriptClient(StepCommandRunner commands, CommandInvocation invocation)
{
    internal const int MaxReportBytes = 8 * 1024 * 1024;

    /// <summary>A short timeout is meant for the step's command, and must not interrupt saving or restoring.</summary>
    private static readonly TimeSpan MinTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan MinRestoreTimeout = TimeSpan.FromSeconds(HostChangeScript.MinRestoreTimeoutSeconds);
    private static readonly TimeSpan MaxInspectionTimeout = TimeSpan.FromMinutes(2.5);

    internal CommandInvocation Invocation => invocation;

    /// <summary>Formats step numbers for a request.</summary>
    internal static string FormatSteps(IEnumerable<int> steps) => string.Join(',', steps) is { Length: > 0 } list ? list : "-";

    /// <summary>Returns an execution of another command, with the step's logins but none of its files, variables or artifacts.</summary>
    internal static StepExecution ReplaceStep(StepExecution step, PlannedStep replacement) => step with
    {
        Planned = replacement,
        Command = replacement.Command,
        IsRollback = false,
        Expect = replacement.Expect,
        Cwd = replacement.WorkingDirectory,
        Network = replacement.Network,
        Writable = [],
        Files = [],
        SecretEnvironment = [],
        ShellState = null,
        Uploader = null,
    };

    internal Task<HostReport> SendAsync(string request, CancellationToken cancellationToken) => RunAsync(CreateCall(request), cancellationToken);

    /// <summary>Reports when the paths last changed.</summary>
    internal Task<HostReport> InspectSourcesAsync(IEnumerable<string> paths, CancellationToken cancellationToken)
    {
        var script = HostChangeScript.CreateSourceCheckStep(invocation.Step.Planned!, invocation.Host!);
        return RunAsync(CreateCall(string.Join('\n', paths), script) with { Purpose = CertifiedCall.Sources }, cancellationToken);
    }

    /// <summary>Sends a request to the step's lockout guard.</summary>
    internal Task<HostReport> SendToGuardAsync(string request, bool needsNewLogin, CancellationToken cancellationToken)
    {
        var call = CreateCall(request, GuardScript.CreateStep(invocation.Step.Planned!, invocation.Step.ChangeScope!.RunKey, invocation.Host!));
        var step = call.Step with { NeedsNewLogin = needsNewLogin, Timeout = MinTimeout };
        return RunAsync(call with { Step = step, Purpose = CertifiedCall.Guard }, cancellationToken);
    }

    /// <summary>Reports whether the previewed step could be saved.</summary>
    internal Task<HostReport> CheckUndoAsync(string hints, CancellationToken cancellationToken)
    {
        var script = HostChangeScript.CreateUndoCheckStep(invocation.Step.Planned!, invocation.Host!);
        return RunAsync(CreateCall($"check {hints}", script) with { Purpose = CertifiedCall.UndoCheck }, cancellationToken);
    }

    /// <summary>Runs the inspection of a change. A hung file system must not hold up the approval for long.</summary>
    internal async Task<HostReport> InspectAsync(PlannedStep change, string request, CancellationToken cancellationToken)
    {
        var call = CreateCall(request, InspectionScript.CreateStep(change, invocation.Host!));
        var timeout = invocation.Step.Timeout < MaxInspectionTimeout ? invocation.Step.Timeout : MaxInspectionTimeout;
        call = call with { Step = call.Step with { Timeout = timeout }, Purpose = CertifiedCall.Inspection };
        var report = await RunAsync(call, cancellationToken);
        var needsTerminal = report.Has("terminal") && commands.KnownNeeds.TryAdd(invocation.Host!, HostNeeds.Terminal);
        return needsTerminal ? await RunAsync(call, cancellationToken) : report;
    }

    private async Task<HostReport> RunAsync(CommandInvocation request, CancellationToken cancellationToken)
    {
        using var output = new MemoryStream();
        var call = request with { CaptureOutput = source => source.CopyWithLimitAsync(output, MaxReportBytes) };
        var result = await commands.RunAsync(call, cancellationToken);
        return new(Encoding.UTF8.GetString(output.GetBuffer(), 0, (int)output.Length), result);
    }

    /// <summary>Returns null for a certificate login, whose launcher passes on no further input.</summary>
    internal HostSaveCall? CreateSaveCall(string hints) => invocation.Host!.Certificate ? null : new(commands, CreateCall($"save {hints} wait"));

    /// <summary>Restores saved entries, and reports each restored path. <c>restore.sh</c> describes the selection and the token.</summary>
    internal async Task<HostReport> RestoreAsync(string selection, string token, CancellationToken cancellationToken)
    {
        var report = await SendAsync($"restore {selection} {token}", cancellationToken);
        if (!report.Has("reverted"))
            await ReportChangesAsync(report, report);
        await WriteAsync(RestoreReportFormatter.FormatResult(report));
        return report;
    }

    /// <summary>Adds each changed path to the run's evidence.</summary>
    internal async Task ReportChangesAsync(HostReport earlier, HostReport later)
    {
        foreach (var (before, after) in earlier.ListFiles("before").Zip(later.ListFiles("after")).Distinct())
        {
            if (before.File.IsUnchangedIn(after.File))
                continue;
            var change = new FileChangeRecord(invocation.Step.Redactor.MaskText(before.Path), before.File.ToVersion(), after.File.ToVersion());
            await invocation.Pump.ReportEvidenceAsync(new(0, FileChangeRecord.ChunkType, "") { Host = invocation.Host!.Name, FileChange = change });
        }
    }

    internal Task WriteAsync(string text) => invocation.WriteOutputAsync(text);

    private CommandInvocation CreateCall(string request, PlannedStep? script = null)
    {
        var step = invocation.Step;
        script ??= HostChangeScript.CreateStep(step.Planned!, step.ChangeScope?.RunKey ?? "", invocation.Host!, step.IsRollback);
        var waitsForServices = request.StartsWith("restore ", StringComparison.Ordinal) || step.Planned!.HostChange is { HasContainers: true };
        var minTimeout = waitsForServices ? MinRestoreTimeout : MinTimeout;
        return invocation with
        {
            Step = ReplaceStep(step, script) with
            {
                SecretEnvironment = [new SecretVariable(HostChangeScript.RequestVariable, Encoding.UTF8.GetBytes(request))],
                Timeout = step.Timeout < minTimeout ? minTimeout : step.Timeout,
            },
            Purpose = step.IsPreview ? CertifiedCall.Preview : CertifiedCall.Change,
            KeepsConnection = true,
        };
    }
}
