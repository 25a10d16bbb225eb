using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Connectors;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>A connector has its rules in one project and its client in the other.</summary>
public sealed class ConnectorClientTests
{
    [Fact]
    public void ConnectorWhoseClientIsTheWorkersProgram_HasOne() =>
        ConnectorProgram.Clients.Keys.ShouldBe(StepConnectorRegistry.All.OfType<RemoteClientConnector>().Select(c => c.Name), ignoreOrder: true);
}
