using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Approvals;

public static class ValueSupplierExtensions
{
    /// <summary>Returns the people who chose notebook values for the given steps, and who therefore cannot approve them.</summary>
    public static IEnumerable<ValueSupplier> GetValueSuppliers(this SessionPlan plan, IEnumerable<int> steps) =>
        steps.Select(number => plan.Steps[number - 1])
            .SelectMany(step => (step.Terminal?.Suppliers ?? step.Database?.Suppliers) is { IsDefault: false } suppliers ? suppliers : []);
}
