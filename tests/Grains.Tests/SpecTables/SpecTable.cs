using Cavra.Actors.Grains.Cluster;

namespace Cavra.Actors.Grains.SpecTables;

/// <summary>Maps statements from the specification to scenarios that check them against the real grains in virtual time.</summary>
internal sealed class SpecTable : Dictionary<string, Func<VirtualCluster, Task>>
{
    public TheoryData<string> Rows => [.. Keys];

    public void RunRow(string row) => VirtualCluster.RunScenario(this[row]);
}
