using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Connectors;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>A connector's rules and its client live in different projects, so this test checks that both lists match.</summary>
public sealed class ConnectorClientTests
{
    [Fact]
    public void Clients_MatchRegisteredRemoteClientConnectors() =>
        ConnectorProgram.Clients.Keys.ShouldBe(StepConnectorRegistry.All.OfType<RemoteClientConnector>().Select(c => c.Name), ignoreOrder: true);
}
