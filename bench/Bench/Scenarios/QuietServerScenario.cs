using Cavra.Actors.Bench.Load;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>quiet</c> scenario: runs <c>cavra do</c> and the <c>playbook</c> workload on packaged programs without a warm-up, right after a start
/// and, with <c>--idle</c>, after a pause. Each workload has its own installation, so that neither warms up the server for the other.
/// </summary>
internal sealed class QuietServerScenario : IScenario
{
    private const int RepeatCount = 10;
    private const double MaxFirstCommandRatio = 3;
    private const int PlaybookRounds = 5;
    private const string RunbookName = "small";

    public string Name => "quiet";

    public string? MissingPrerequisite => BenchPrerequisites.MissingForPlaybooks;

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        var programs = await PackagedPrograms.UnpackAsync(context.Package, cancellationToken);
        var cli = PackagedPrograms.GetCliPath(programs);
        var folder = Directory.CreateTempSubdirectory("cavra-bench-playbook-").FullName;
        try
        {
            await using var playbookHosts = await SshHostFixture.StartAsync(PlaybookScenario.HostCount);
            await using var playbooks = await BenchInstallation.StartAsync(noop: false, programs: programs, samples: false);
            await PlaybookScenario.AddHostsAsync(playbooks, playbookHosts, cancellationToken);
            await PlaybookScenario.ApplyRunbookAsync(playbooks, folder, RunbookName, extraFileCount: 0, cancellationToken);
            // Fills the page cache with Ansible's files, which would otherwise slow down whichever side runs first.
            await PlaybookScenario.MeasureAnsibleAsync(playbookHosts, folder, cancellationToken);
            await RestartAsync(playbooks, cancellationToken);
            await ComparePlaybooksAsync(context, "after a start", playbooks, playbookHosts, folder, cancellationToken);
            PlaybookScenario.EnsureTasksRan(playbookHosts, 1 + (2 * PlaybookRounds));

            await using var commandHosts = await SshHostFixture.StartAsync(new SshHostOptions(BenchCommands.HostName));
            await using var commands = await BenchInstallation.StartAsync(noop: false, programs: programs, samples: false);
            await BenchCommands.AddHostAsync(cli, commands, commandHosts, cancellationToken);
            await RestartAsync(commands, cancellationToken);
            await CompareCommandsAsync(context, "after a start", commands, commandHosts, cli, cancellationToken);
            if (context.IdleDuration <= TimeSpan.Zero) return;

            await MeasureIdleCpuAsync(context, commands, cancellationToken);
            var moment = $"after {context.IdleDuration.TotalMinutes:0.#} idle minutes";
            await CompareCommandsAsync(context, moment, commands, commandHosts, cli, cancellationToken);
            await ComparePlaybooksAsync(context, moment, playbooks, playbookHosts, folder, cancellationToken);
            PlaybookScenario.EnsureTasksRan(playbookHosts, 1 + (4 * PlaybookRounds));
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Restarts the server and the worker, because adding hosts and runbooks has already compiled some of their code.</summary>
    internal static async Task RestartAsync(RunningInstallation installation, CancellationToken cancellationToken)
    {
        await BenchInstallation.WaitForWorkersAsync(installation, 1);
        foreach (var process in installation.WorkerProcesses.Values.Append(installation.ApiProcess))
        {
            RunningInstallation.SendSignal(process, "TERM");
            await process.WaitForExitAsync(cancellationToken);
        }

        await installation.StartApiAsync();
        installation.StartWorker(DataDirectory.GetLocalWorkerId(1));
        await BenchInstallation.WaitForWorkersAsync(installation, 1);
    }

    private async Task CompareCommandsAsync(
        BenchContext context, string moment, RunningInstallation installation, SshHostFixture hosts, string cli, CancellationToken cancellationToken)
    {
        var (cavra, ssh) = BenchCommands.CreateCommands(cli, installation, hosts);
        var atStart = CpuTime.FromInstallation(installation);
        var (first, _) = await BenchCommands.CompareAsync(cavra, ssh, 1, cancellationToken);
        var (afterFirst, logins) = (CpuTime.FromInstallation(installation), await BenchCommands.CountLoginsAsync(hosts, cancellationToken));
        var (repeated, fresh) = await BenchCommands.CompareAsync(cavra, ssh, RepeatCount, cancellationToken);
        var used = CpuTime.FromInstallation(installation) - afterFirst;
        logins = await BenchCommands.CountLoginsAsync(hosts, cancellationToken) - logins - RepeatCount;

        var (cavraMs, sshMs) = (repeated.Exit.GetPercentile(50), fresh.Exit.GetPercentile(50));
        context.AddMeasurement(Name, $"{moment}: fresh ssh, median", sshMs, "ms");
        RecordRatio(context, $"{moment}: first cavra do, time over fresh ssh", first.Exit.GetPercentile(50) / sshMs, MaxFirstCommandRatio);
        RecordCpuTime(context, $"{moment}: first cavra do", afterFirst - atStart, 1);
        context.AddMeasurement(Name, $"{moment}: repeated cavra do, median of the next {RepeatCount}", cavraMs, "ms");
        context.AddMeasurement(Name, $"{moment}: repeated cavra do, time over fresh ssh", cavraMs / sshMs, "x");
        RecordCpuTime(context, $"{moment}: repeated cavra do", used, RepeatCount);
        context.AddMeasurement(Name, $"{moment}: repeated cavra do, new logins", logins, "");
    }

    private async Task ComparePlaybooksAsync(
        BenchContext context, string moment, RunningInstallation installation, SshHostFixture hosts, string folder,
        CancellationToken cancellationToken)
    {
        var (ratios, bareTimes, atStart) = (new LatencySamples(), new LatencySamples(), CpuTime.FromInstallation(installation));
        for (var round = 0; round < PlaybookRounds; round++)
        {
            var cavra = await PlaybookScenario.MeasureSessionAsync(installation, RunbookName, cancellationToken);
            var bare = await PlaybookScenario.MeasureAnsibleAsync(hosts, folder, cancellationToken);
            if (round == 0) context.AddMeasurement(Name, $"{moment}: first playbook, time over ansible-playbook", cavra / bare, "x");
            ratios.Add([cavra / bare]);
            bareTimes.Add([bare.TotalMilliseconds]);
        }

        context.AddMeasurement(Name, $"{moment}: ansible-playbook, median", bareTimes.GetPercentile(50), "ms");
        RecordRatio(
            context, $"{moment}: first {PlaybookRounds} playbooks, median time over ansible-playbook", ratios.GetPercentile(50),
            PlaybookScenario.MaxRatio);
        RecordCpuTime(context, $"{moment}: playbook", CpuTime.FromInstallation(installation) - atStart, PlaybookRounds);
    }

    /// <summary>Waits for the idle time, and measures its second half. The first half includes the cleanup after the last commands.</summary>
    private async Task MeasureIdleCpuAsync(BenchContext context, RunningInstallation installation, CancellationToken cancellationToken)
    {
        var half = context.IdleDuration / 2;
        await Task.Delay(half, cancellationToken);
        var before = CpuTime.FromInstallation(installation);
        await Task.Delay(half, cancellationToken);
        var (used, onePercent) = (CpuTime.FromInstallation(installation) - before, half.TotalMicroseconds / 100);
        context.AddMeasurement(Name, "idle: server, share of a core", used.Api / onePercent, "%");
        context.AddMeasurement(Name, "idle: worker, share of a core", used.Workers / onePercent, "%");
        context.AddMeasurement(Name, "idle: PostgreSQL, share of a core", used.Postgres / onePercent, "%");
    }

    private void RecordRatio(BenchContext context, string label, double ratio, double maxRatio) =>
        context.AddMeasurement(Name, label, ratio, "x", $"<= {maxRatio}", ratio <= maxRatio);

    private void RecordCpuTime(BenchContext context, string label, CpuTime used, int count)
    {
        context.AddMeasurement(Name, $"{label}, server CPU", used.Api / 1000 / count, "ms");
        context.AddMeasurement(Name, $"{label}, worker CPU", used.Workers / 1000 / count, "ms");
        context.AddMeasurement(Name, $"{label}, PostgreSQL CPU", used.Postgres / 1000 / count, "ms");
    }
}
