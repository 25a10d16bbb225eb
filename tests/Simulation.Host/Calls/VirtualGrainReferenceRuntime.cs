using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.CodeGeneration;
using Orleans.Serialization;
using Orleans.Serialization.Cloning;
using Orleans.Serialization.Configuration;
using Orleans.Serialization.Invocation;
using Orleans.Serialization.Serializers;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>Creates Orleans' generated grain proxies and routes their calls to the virtual silo.</summary>
internal sealed class VirtualGrainReferenceRuntime(VirtualSilo silo) : IGrainReferenceRuntime
{
    // Shared by all silos in the process. Contains only the Orleans serializer, not a silo.
    private static readonly Lazy<ServiceProvider> SerializerServices = new(static () =>
    {
        var services = new ServiceCollection();
        services.AddSerializer();
        services.AddSingleton<ISpecializableCopier, GrainReferenceCopierFactory>();
        return services.BuildServiceProvider();
    });

    private static readonly Lazy<Dictionary<Type, ConstructorInvoker>> ProxyConstructors = new(static () =>
    {
        var proxies = new Dictionary<Type, ConstructorInvoker>();
        foreach (var proxy in SerializerServices.Value.GetRequiredService<IOptions<TypeManifestOptions>>().Value.InterfaceProxies)
        {
            if (proxy.IsGenericTypeDefinition || !typeof(GrainReference).IsAssignableFrom(proxy)) continue;
            var interfaces = proxy.GetInterfaces().Where(i => typeof(IAddressable).IsAssignableFrom(i)).ToList();
            var primaryInterface = interfaces.Find(i => interfaces.TrueForAll(other => other.IsAssignableFrom(i)));
            var constructor = proxy.GetConstructor(
                BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic,
                [typeof(GrainReferenceShared), typeof(IdSpan)]
            );
            if (primaryInterface is not null && constructor is not null)
                proxies[primaryInterface] = ConstructorInvoker.Create(constructor);
        }

        return proxies;
    });

    private readonly ConcurrentDictionary<(Type Interface, GrainType Type), GrainReferenceShared> _shared = new();

    internal GrainReference CreateReference(Type interfaceType, GrainId id)
    {
        if (!_shared.TryGetValue((interfaceType, id.Type), out var shared))
        {
            var services = SerializerServices.Value;
            shared = _shared[(interfaceType, id.Type)] = new GrainReferenceShared(
                id.Type, GrainInterfaceType.Create(interfaceType.FullName!), 0, this, InvokeMethodOptions.None,
                services.GetRequiredService<CodecProvider>(), services.GetRequiredService<CopyContextPool>(), services);
        }

        return (GrainReference)ProxyConstructors.Value[interfaceType].Invoke(shared, id.Key)!;
    }

    public ValueTask<T?> InvokeMethodAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        var call = new GrainCall<T>(silo, reference.GrainId, request, options);
        silo.DispatchCall(call);
        return call.IsOneWay ? default : new(call.Promise);
    }

    public ValueTask InvokeMethodAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        var call = new GrainCall<object>(silo, reference.GrainId, request, options);
        silo.DispatchCall(call);
        return call.IsOneWay ? default : new(call.Promise);
    }

    public void InvokeMethod(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        silo.DispatchCall(new GrainCall<object>(silo, reference.GrainId, request, options));

    public object Cast(IAddressable grain, Type interfaceType) =>
        interfaceType.IsInstanceOfType(grain) && grain is GrainReference ? grain : CreateReference(interfaceType, grain.GetGrainId());

    /// <summary>
    /// Provides copiers that return grain references unchanged. References are immutable, and Orleans' copier for them is internal.
    /// </summary>
    private sealed class GrainReferenceCopierFactory : ISpecializableCopier
    {
        public bool IsSupportedType(Type type) => typeof(IAddressable).IsAssignableFrom(type) && type.IsInterface;

        public IDeepCopier GetSpecializedCopier(Type type) => (IDeepCopier)Activator.CreateInstance(typeof(IdentityCopier<>).MakeGenericType(type))!;
    }

    private sealed class IdentityCopier<T> : IDeepCopier<T>
    {
        [return: System.Diagnostics.CodeAnalysis.NotNullIfNotNull(nameof(input))]
        public T? DeepCopy(T? input, CopyContext context) => input;
    }
}
