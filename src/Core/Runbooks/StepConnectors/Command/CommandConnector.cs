namespace Cavra.Actors.Runbooks.StepConnectors.Command;

/// <summary>The command runs on the worker in a private sandbox.</summary>
public sealed class CommandConnector : StepConnector
{
    /// <inheritdoc/>
    public override string Name => "command";

    /// <inheritdoc/>
    public override ConnectorLaunch Launch(ConnectorCall call) => ScriptLaunch.Of(call.Command);
}
