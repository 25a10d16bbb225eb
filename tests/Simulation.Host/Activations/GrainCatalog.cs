using System.Reflection;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>Indexes the registered grain classes by grain type and by interface.</summary>
internal sealed class GrainCatalog
{
    private readonly Dictionary<GrainType, GrainClassMetadata> _byGrainType = [];
    private readonly Dictionary<Type, List<GrainClassMetadata>> _byInterface = [];

    internal GrainCatalog(VirtualSiloOptions options)
    {
        foreach (var type in options.GetGrainTypes())
        {
            var grainClass = GrainClassMetadata.ForType(type);
            if (!_byGrainType.TryAdd(grainClass.GrainType, grainClass))
                throw new InvalidOperationException(
                    $"{type} and {_byGrainType[grainClass.GrainType].Type} are both called '{grainClass.GrainType}'; name one with [GrainType]."
                );
            foreach (var implemented in grainClass.Interfaces)
            {
                if (GrainClassMetadata.IsOrleansInterface(implemented))
                    continue;
                if (!_byInterface.TryGetValue(implemented, out var classes))
                    _byInterface[implemented] = classes = [];
                classes.Add(grainClass);
            }
        }
    }

    internal GrainClassMetadata GetGrainClass(Type interfaceType, string? classNamePrefix)
    {
        if (!_byInterface.TryGetValue(interfaceType, out var classes))
            throw new ArgumentException(
                $"Could not find an implementation for interface {interfaceType.FullName}; is its assembly among the host's?",
                nameof(interfaceType)
            );
        var matches = classNamePrefix is null
            ? classes
            : classes.FindAll(c => c.Type.FullName!.StartsWith(classNamePrefix, StringComparison.Ordinal));
        return matches.Count == 1
            ? matches[0]
            : throw new ArgumentException(
                $"{matches.Count} classes implement {interfaceType.FullName}{(classNamePrefix is null ? "" : $" with prefix {classNamePrefix}")}.",
                nameof(interfaceType)
            );
    }

    internal GrainClassMetadata GetGrainClass(GrainId id) =>
        _byGrainType.TryGetValue(id.Type, out var grainClass) ? grainClass : throw new ArgumentException($"No grain class is called '{id.Type}'.", nameof(id));

    internal bool TryGetGrainClass(GrainId id, out GrainClassMetadata? grainClass) => _byGrainType.TryGetValue(id.Type, out grainClass);

    internal static bool IsGrainClass(Type type) =>
        type is { IsClass: true, IsAbstract: false, ContainsGenericParameters: false }
        && typeof(IGrainBase).IsAssignableFrom(type)
        && typeof(IAddressable).IsAssignableFrom(type);

    internal static IEnumerable<Type> FindGrainClasses(Assembly assembly) => assembly.GetTypes().Where(IsGrainClass);
}
