using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace Cavra.Actors.Nightly;

/// <summary>A row of a theory that is skipped except in the nightly run. Keep at least one <see cref="InlineDataAttribute"/>.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class NightlyDataAttribute(params object?[] values) : DataAttribute
{
    public object?[] Values { get; } = values;

    public override bool SupportsDiscoveryEnumeration() => true;

    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(MethodInfo testMethod, DisposalTracker disposalTracker)
    {
        var row = new TheoryDataRow(Values) { Skip = NightlyRun.IsActive ? null : "an exhaustive variant; set CAVRA_NIGHTLY=1" };
        IReadOnlyCollection<ITheoryDataRow> rows = [row];
        return new(rows);
    }
}
