using Cavra.Actors.Hosts.Calls;

namespace Cavra.Actors.Runbooks.StepConnectors.Command;

/// <summary>Runs a step's command on the worker in a private sandbox.</summary>
public sealed class CommandConnector : StepConnector
{
    /// <inheritdoc/>
    public override string Name => ShellConnectors.Command;

    /// <inheritdoc/>
    internal override bool SupportsFolder => true;

    /// <inheritdoc/>
    internal override bool RunsOnWorker => true;

    /// <inheritdoc/>
    internal override bool SupportsCluster => true;

    /// <inheritdoc/>
    public override ConnectorLaunch CreateLaunch(ConnectorCall call) => CommandLaunchFactory.CreateLaunch(call);
}
