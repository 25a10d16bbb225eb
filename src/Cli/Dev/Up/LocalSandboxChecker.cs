using Cavra.Actors.Cli.Doctor;
using Cavra.Actors.Installation.Diagnostics;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>Reads what the first local worker has found out about the sandbox, so that <c>cavra up</c> needs no test of its own.</summary>
internal static class LocalSandboxChecker
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Returns the lines that warn about profiles that cannot run.</summary>
    /// <exception cref="CliFailureException">No sandbox can start.</exception>
    internal static async Task<List<string>> CheckAsync(
        CliContext context, DataDirectory data, LocalChildProcess worker, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var folder = Path.Combine(data.GetWorkerDirectory(DataDirectory.GetLocalWorkerId(1)), "data");
        var started = context.Time.GetTimestamp();
        while (true)
        {
            var isLastAttempt = worker.HasExited || context.Time.GetElapsedTime(started) > timeout;
            if (WorkerReport.Read(folder) is { } report && report.ProcessId == worker.Id) return ListWarnings(report);
            if (isLastAttempt) return [];
            await context.Delay(PollInterval, cancellationToken);
        }
    }

    /// <inheritdoc cref="CheckAsync"/>
    internal static List<string> ListWarnings(WorkerReport report)
    {
        var problems = report.Checks.Where(check => check.IsProblem && check.Name != WorkerReport.ConnectionCheck).ToList();
        if (problems.Find(check => check.Name is WorkerReport.SandboxCheck or WorkerReport.BubblewrapCheck) is { } fatal)
            throw new CliFailureException($"{DoctorReportPrinter.FormatCheck(fatal)}.\nTo fix it, run this command and start again:\n  {fatal.Fix}");
        return [.. problems.SelectMany(check => new[] { $"warning: {DoctorReportPrinter.FormatCheck(check)}.", $"to fix it, run: {check.Fix}" })];
    }
}
