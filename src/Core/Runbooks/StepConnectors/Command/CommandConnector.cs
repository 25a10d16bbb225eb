namespace Cavra.Actors.Runbooks.StepConnectors.Command;

/// <summary>Runs a step's command on the worker in a private sandbox.</summary>
public sealed class CommandConnector : StepConnector
{
    /// <inheritdoc/>
    public override string Name => "command";

    /// <inheritdoc/>
    internal override bool SupportsFolder => true;

    /// <inheritdoc/>
    internal override bool SupportsScripts => true;

    /// <inheritdoc/>
    internal override bool RunsOnWorker => true;

    /// <inheritdoc/>
    internal override bool SupportsCluster => true;

    /// <inheritdoc/>
    public override ConnectorLaunch CreateLaunch(ConnectorCall call) => CommandLaunchFactory.CreateLaunch(call);
}
