using System.Collections.Concurrent;
using Orleans.Metadata;
using Orleans.Serialization.TypeSystem;

namespace Cavra.Actors.Silo;

/// <summary>
/// Caches the name of each grain interface. Otherwise Orleans computes it by reflection for every grain reference, which takes about one
/// fifteenth of the server's CPU time under load.
/// </summary>
internal sealed class CachingGrainInterfaceTypeProvider(IServiceProvider services, TypeConverter converter) : IGrainInterfaceTypeProvider
{
    private readonly ConcurrentDictionary<Type, GrainInterfaceType> _names = new();
    private readonly GrainInterfaceTypeResolver _resolver = new([new AttributeGrainInterfaceTypeProvider(services)], converter);

    public bool TryGetGrainInterfaceType(Type type, out GrainInterfaceType grainInterfaceType)
    {
        grainInterfaceType = _names.GetOrAdd(type, static (t, resolver) => resolver.GetGrainInterfaceType(t), _resolver);
        return true;
    }
}
