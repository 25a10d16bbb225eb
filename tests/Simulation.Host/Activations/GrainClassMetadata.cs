using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>
/// Describes a grain class: its identity, its scheduling rules and how to construct it. Instances are shared by all silos in the process,
/// because reflection and compiling the constructor invoker would otherwise dominate silo startup.
/// </summary>
internal sealed class GrainClassMetadata
{
    private static readonly ConcurrentDictionary<Type, GrainClassMetadata> Cache = new();
    private readonly bool _keepAlive;
    private readonly TimeSpan? _collectionAgeLimit;
    private readonly ConstructorInvoker _constructor;
    private readonly Func<Activation, object?>[] _argumentResolvers;

    private GrainClassMetadata(Type type)
    {
        Type = type;
        GrainType = ResolveGrainType(type);
        Interfaces = [.. type.GetInterfaces().Where(i => typeof(IAddressable).IsAssignableFrom(i) && i != typeof(IAddressable))];
        PrimaryInterface = Array.Find(Interfaces, i => !IsOrleansInterface(i)) ?? typeof(IGrain);
        IsReentrant = type.IsDefined(typeof(ReentrantAttribute));
        _keepAlive = type.IsDefined(typeof(KeepAliveAttribute));
        _collectionAgeLimit = type.GetCustomAttribute<CollectionAgeLimitAttribute>()?.AgeLimit;
        OverridesOnActivate = OverridesMethod(nameof(IGrainBase.OnActivateAsync));
        OverridesOnDeactivate = OverridesMethod(nameof(IGrainBase.OnDeactivateAsync));
        var constructor = ChooseConstructor(type);
        _constructor = ConstructorInvoker.Create(constructor);
        _argumentResolvers = Array.ConvertAll(constructor.GetParameters(), GrainConstructorArgumentResolver.CreateResolver);
    }

    internal Type Type { get; }

    internal GrainType GrainType { get; }

    internal Type[] Interfaces { get; }

    /// <summary>The interface that an untyped reference to the grain implements.</summary>
    internal Type PrimaryInterface { get; }

    internal bool IsReentrant { get; }

    internal bool OverridesOnActivate { get; }

    internal bool OverridesOnDeactivate { get; }

    internal static GrainClassMetadata ForType(Type type) => Cache.GetOrAdd(type, static type => new(type));

    /// <summary>Returns the idle time after which an activation is collected, or null if it is never collected.</summary>
    internal TimeSpan? GetCollectionAge(ActivationLifetimeOptions options)
    {
        if (_keepAlive)
            return null;
        var age = _collectionAgeLimit
            ?? (options.ClassSpecificCollectionAge.TryGetValue(Type.FullName!, out var specific) ? specific : options.CollectionAge);
        return age == Timeout.InfiniteTimeSpan ? null : age;
    }

    /// <summary>Returns whether the type is one of the Orleans base interfaces, which do not identify a grain.</summary>
    internal static bool IsOrleansInterface(Type type) => type.Namespace?.StartsWith("Orleans", StringComparison.Ordinal) == true;

    internal IGrainBase CreateInstance(Activation activation)
    {
        var arguments = new object?[_argumentResolvers.Length];
        for (var i = 0; i < arguments.Length; i++)
            arguments[i] = _argumentResolvers[i](activation);
        SetContext(activation, out var previousContext);
        try
        {
            return (IGrainBase)_constructor.Invoke(arguments.AsSpan());
        }
        finally
        {
            SetContext(previousContext!, out _);
        }
    }

    private delegate void ContextSetter(IGrainContext next, out IGrainContext? current);

    // The Orleans grain base class reads its context from this runtime context. Orleans has no public API to set it, so use reflection.
    private static readonly ContextSetter SetContext = typeof(IGrainContext)
        .Assembly.GetType("Orleans.Runtime.RuntimeContext", throwOnError: true)!
        .GetMethods(BindingFlags.Static | BindingFlags.NonPublic | BindingFlags.Public)
        .First(m => m.Name == "SetExecutionContext" && m.GetParameters().Length == 2)
        .CreateDelegate<ContextSetter>();

    private static GrainType ResolveGrainType(Type type)
    {
        if (type.GetCustomAttribute<GrainTypeAttribute>() is { } named)
            return named.GetGrainType(null!, type);
        var name = type.Name.ToLowerInvariant();
        const string Suffix = "grain";
        return GrainType.Create(name.Length > Suffix.Length && name.EndsWith(Suffix, StringComparison.Ordinal) ? name[..^Suffix.Length] : name);
    }

    private static ConstructorInfo ChooseConstructor(Type type)
    {
        var constructors = type.GetConstructors();
        return Array.Find(constructors, c => c.IsDefined(typeof(ActivatorUtilitiesConstructorAttribute)))
            ?? constructors.MaxBy(c => c.GetParameters().Length)
            ?? throw new InvalidOperationException($"{type} has no public constructor.");
    }

    private bool OverridesMethod(string methodName)
    {
        var map = Type.GetInterfaceMap(typeof(IGrainBase));
        var target = map.TargetMethods[Array.FindIndex(map.InterfaceMethods, m => m.Name == methodName)];
        return target.DeclaringType != typeof(Grain) && target.DeclaringType != typeof(IGrainBase);
    }
}
