using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace Cavra.Actors.Nightly;

/// <summary>A row of a theory that only the nightly run has. The theory also needs at least one <see cref="InlineDataAttribute"/>.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class NightlyDataAttribute(params object?[] values) : DataAttribute
{
    public object?[] Values { get; } = values;

    public override bool SupportsDiscoveryEnumeration() => true;

    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(MethodInfo testMethod, DisposalTracker disposalTracker)
    {
        IReadOnlyCollection<ITheoryDataRow> rows = NightlyRun.IsActive ? [new TheoryDataRow(Values)] : [];
        return new(rows);
    }
}
