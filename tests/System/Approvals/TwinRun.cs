namespace Cavra.Actors.SystemTests.Approvals;

/// <summary>The states of a twin site before and after each step, which the plain tools ran. They show what belongs to which step.</summary>
internal sealed class TwinRun(List<Snapshot> states)
{
    internal Snapshot Last => states[^1];

    internal IEnumerable<Property> ListChanges(int step) =>
        states[step].Values.Keys.Union(states[step + 1].Values.Keys).Where(property => states[step][property] != states[step + 1][property]);

    /// <summary>Returns the values that a property may have if the steps meet these fates. Null means that any value is right.</summary>
    internal List<string?>? ListExpectedValues(Property property, List<Fate> fates)
    {
        if (property.IsDerived)
            return null;
        List<string?> values = [states[0][property]];
        var followsRevertedStep = false;
        foreach (var (step, fate) in fates.Index().Where(entry => states[entry.Index][property] != states[entry.Index + 1][property]))
        {
            if (fate != Fate.Reverted && followsRevertedStep)
                return null;
            if (fate == Fate.Stays)
                values.Clear();
            if (fate == Fate.Reverted)
                followsRevertedStep = true;
            else
                values.Add(states[step + 1][property]);
        }

        return values;
    }
}
