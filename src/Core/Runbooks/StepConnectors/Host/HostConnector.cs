using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Host;

/// <summary>The command runs on the worker and sees its real machine: disks, processes, logs, read-only but for what <c>writable</c> names.</summary>
public sealed class HostConnector : StepConnector
{
    /// <summary>Capability of a worker that lets steps see its machine.</summary>
    public const string ReadCapability = "host-access:read";

    /// <summary>Capability of a worker that lets steps start, stop, restart and reload units that they name.</summary>
    public const string ServicesCapability = "host-access:services";

    /// <inheritdoc/>
    public override string Name => "host";

    /// <inheritdoc/>
    public override ImmutableArray<OwnCapability> Offers =>
    [
        new(ReadCapability, "start a worker with --host-access read") { Access = HostAccess.Read },
        new(ServicesCapability, "start a worker with --host-access services") { Access = HostAccess.Services },
    ];

    /// <inheritdoc/>
    public override ImmutableArray<string> Capabilities(PlannedStep step) =>
        step.Services.IsDefaultOrEmpty ? [ReadCapability] : [ReadCapability, ServicesCapability];

    /// <inheritdoc/>
    public override ConnectorLaunch Launch(ConnectorCall call) => ScriptLaunch.Of(call.Command) with
    {
        View = MachineView.Host,
        Services = call.Step.Services.IsDefault || call.Step.EnforceReadOnly ? [] : call.Step.Services,
    };

    /// <summary>A job of the service manager does not end with the step that asked for it.</summary>
    public override ConnectorFailure? Failure(ConnectorCall call, ConnectorEnd end) => end.GoesOn is { } job && end.ExitCode != 0
        ? new(StepOutcome.Unknown, end.ReasonWhenUnknown, $"{job} did not finish; the service manager is still running it")
        : null;

    /// <inheritdoc/>
    internal override IEnumerable<(string Field, string Message)> Problems(RunbookStep step)
    {
        foreach (var unit in step.Services.Where(unit => !ServiceUnits.IsName(unit)))
            yield return ("services", $"{unit} is not a valid unit name. Use a name such as nginx or nginx.service.");
    }
}
