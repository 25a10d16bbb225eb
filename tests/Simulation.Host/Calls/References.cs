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
internal sealed class References(VirtualSilo host) : IGrainReferenceRuntime
{
    // Shared by all silos in the process. Contains only the Orleans serializer, not a silo.
    private static readonly Lazy<ServiceProvider> Orleans = new(static () =>
    {
        var services = new ServiceCollection();
        services.AddSerializer();
        services.AddSingleton<ISpecializableCopier, ReferenceCopiers>();
        return services.BuildServiceProvider();
    });

    private static readonly Lazy<Dictionary<Type, ConstructorInvoker>> Proxies = new(static () =>
    {
        var proxies = new Dictionary<Type, ConstructorInvoker>();
        foreach (var proxy in Orleans.Value.GetRequiredService<IOptions<TypeManifestOptions>>().Value.InterfaceProxies)
        {
            if (proxy.IsGenericTypeDefinition || !typeof(GrainReference).IsAssignableFrom(proxy)) continue;
            var all = proxy.GetInterfaces().Where(i => typeof(IAddressable).IsAssignableFrom(i)).ToList();
            var main = all.Find(i => all.TrueForAll(other => other.IsAssignableFrom(i)));
            var constructor = proxy.GetConstructor(
                BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic,
                [typeof(GrainReferenceShared), typeof(IdSpan)]
            );
            if (main is not null && constructor is not null)
                proxies[main] = ConstructorInvoker.Create(constructor);
        }

        return proxies;
    });

    private readonly ConcurrentDictionary<(Type Interface, GrainType Type), GrainReferenceShared> _shared = new();

    internal GrainReference Create(Type interfaceType, GrainId id)
    {
        if (!_shared.TryGetValue((interfaceType, id.Type), out var shared))
        {
            var services = Orleans.Value;
            shared = _shared[(interfaceType, id.Type)] = new GrainReferenceShared(
                id.Type, GrainInterfaceType.Create(interfaceType.FullName!), 0, this, InvokeMethodOptions.None,
                services.GetRequiredService<CodecProvider>(), services.GetRequiredService<CopyContextPool>(), services);
        }

        return (GrainReference)Proxies.Value[interfaceType].Invoke(shared, id.Key)!;
    }

    public ValueTask<T?> InvokeMethodAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        var call = new GrainCall<T>(host, reference.GrainId, request, options);
        host.Dispatch(call);
        return call.IsOneWay ? default : new(call.Promise);
    }

    public ValueTask InvokeMethodAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        var call = new GrainCall<object>(host, reference.GrainId, request, options);
        host.Dispatch(call);
        return call.IsOneWay ? default : new(call.Promise);
    }

    public void InvokeMethod(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        host.Dispatch(new GrainCall<object>(host, reference.GrainId, request, options));

    public object Cast(IAddressable grain, Type interfaceType) =>
        interfaceType.IsInstanceOfType(grain) && grain is GrainReference ? grain : Create(interfaceType, grain.GetGrainId());

    /// <summary>
    /// Provides copiers that return grain references unchanged. References are immutable, and Orleans' copier for them is internal.
    /// </summary>
    private sealed class ReferenceCopiers : ISpecializableCopier
    {
        public bool IsSupportedType(Type type) => typeof(IAddressable).IsAssignableFrom(type) && type.IsInterface;

        public IDeepCopier GetSpecializedCopier(Type type) => (IDeepCopier)Activator.CreateInstance(typeof(Same<>).MakeGenericType(type))!;
    }

    private sealed class Same<T> : IDeepCopier<T>
    {
        [return: System.Diagnostics.CodeAnalysis.NotNullIfNotNull(nameof(input))]
        public T? DeepCopy(T? input, CopyContext context) => input;
    }
}
