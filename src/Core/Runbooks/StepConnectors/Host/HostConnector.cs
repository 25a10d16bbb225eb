using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Host;

/// <summary>
/// Runs a step's command on the worker with access to the real machine's disks, processes and logs. Access is read-only except for the
/// paths listed in <c>writable</c>.
/// </summary>
public sealed class HostConnector : StepConnector
{
    /// <summary>The capability of a worker that gives steps read access to its machine.</summary>
    public const string ReadCapability = "host-access:read";

    /// <summary>The capability of a worker that lets steps start, stop, restart and reload the systemd units that they list.</summary>
    public const string ServicesCapability = "host-access:services";

    /// <inheritdoc/>
    public override string Name => ShellConnectors.Host;

    /// <inheritdoc/>
    internal override bool SupportsFolder => true;

    /// <inheritdoc/>
    internal override bool RunsOnWorker => true;

    /// <inheritdoc/>
    internal override bool HasMachineAccess => true;

    /// <inheritdoc/>
    public override ImmutableArray<BuiltInCapability> BuiltInCapabilities =>
    [
        new(ReadCapability, "start a worker with --host-access read") { RequiredAccess = HostAccess.Read },
        new(ServicesCapability, "start a worker with --host-access services") { RequiredAccess = HostAccess.Services },
    ];

    /// <inheritdoc/>
    public override ImmutableArray<string> GetRequiredCapabilities(PlannedStep step) =>
        step.Services.IsDefaultOrEmpty ? [ReadCapability] : [ReadCapability, ServicesCapability];

    /// <inheritdoc/>
    public override ConnectorLaunch CreateLaunch(ConnectorCall call) => CommandLaunchFactory.CreateLaunch(call) with
    {
        View = MachineView.Host,
        Services = call.Step.Services.IsDefault || call.Step.EnforceReadOnly ? [] : call.Step.Services,
    };

    /// <summary>
    /// Reports an unknown outcome if a systemd job is still running, because the job continues after the step that started it ends.
    /// </summary>
    public override ConnectorFailure? ClassifyFailure(ConnectorCall call, ConnectorExitResult exit) =>
        exit.UnfinishedWork is { } job && exit.ExitCode != 0
            ? new(StepOutcome.Unknown, exit.ReasonWhenUnknown, $"{job} did not finish; the service manager is still running it")
            : null;

    /// <inheritdoc/>
    internal override IEnumerable<(string Field, string Message)> ValidateStep(RunbookStep step)
    {
        foreach (var unit in step.Services.Where(unit => !SystemdUnitName.IsValid(unit)))
            yield return ("services", $"{unit} is not a valid unit name. Use a name such as nginx or nginx.service.");
    }
}
