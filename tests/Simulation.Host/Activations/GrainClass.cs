using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>
/// Describes a grain class: its identity, its scheduling rules and how to construct it. Instances are shared by all silos in the process,
/// because reflection and compiling the constructor invoker would otherwise dominate silo startup.
/// </summary>
internal sealed class GrainClass
{
    private static readonly ConcurrentDictionary<Type, GrainClass> Known = new();
    private readonly bool _keptAlive;
    private readonly TimeSpan? _ownAge;
    private readonly ConstructorInvoker _constructor;
    private readonly Func<Activation, object?>[] _arguments;

    private GrainClass(Type type)
    {
        Type = type;
        GrainType = NameOf(type);
        Interfaces = [.. type.GetInterfaces().Where(i => typeof(IAddressable).IsAssignableFrom(i) && i != typeof(IAddressable))];
        PrimaryInterface = Array.Find(Interfaces, i => !IsMarker(i)) ?? typeof(IGrain);
        IsReentrant = type.IsDefined(typeof(ReentrantAttribute));
        _keptAlive = type.IsDefined(typeof(KeepAliveAttribute));
        _ownAge = type.GetCustomAttribute<CollectionAgeLimitAttribute>()?.AgeLimit;
        HasActivate = Overrides(nameof(IGrainBase.OnActivateAsync));
        HasDeactivate = Overrides(nameof(IGrainBase.OnDeactivateAsync));
        var constructor = ChooseConstructor(type);
        _constructor = ConstructorInvoker.Create(constructor);
        _arguments = Array.ConvertAll(constructor.GetParameters(), GrainConstructorArgument.For);
    }

    internal Type Type { get; }

    internal GrainType GrainType { get; }

    internal Type[] Interfaces { get; }

    /// <summary>The interface that an untyped reference to the grain implements.</summary>
    internal Type PrimaryInterface { get; }

    internal bool IsReentrant { get; }

    internal bool HasActivate { get; }

    internal bool HasDeactivate { get; }

    internal static GrainClass Of(Type type) => Known.GetOrAdd(type, static type => new(type));

    /// <summary>Returns the idle time after which an activation is collected, or null if it is never collected.</summary>
    internal TimeSpan? CollectionAge(GrainCollectionOptions options)
    {
        if (_keptAlive)
            return null;
        var age = _ownAge ?? (options.ClassSpecificCollectionAge.TryGetValue(Type.FullName!, out var specific) ? specific : options.CollectionAge);
        return age == Timeout.InfiniteTimeSpan ? null : age;
    }

    /// <summary>Returns whether the type is one of the Orleans base interfaces, which do not identify a grain.</summary>
    internal static bool IsMarker(Type type) => type.Namespace?.StartsWith("Orleans", StringComparison.Ordinal) == true;

    internal IGrainBase Create(Activation activation)
    {
        var arguments = new object?[_arguments.Length];
        for (var i = 0; i < arguments.Length; i++)
            arguments[i] = _arguments[i](activation);
        SetContext(activation, out var outer);
        try
        {
            return (IGrainBase)_constructor.Invoke(arguments.AsSpan());
        }
        finally
        {
            SetContext(outer!, out _);
        }
    }

    private delegate void ContextSetter(IGrainContext next, out IGrainContext? current);

    // The Orleans grain base class reads its context from this runtime context. Orleans has no public API to set it, so use reflection.
    private static readonly ContextSetter SetContext = typeof(IGrainContext)
        .Assembly.GetType("Orleans.Runtime.RuntimeContext", throwOnError: true)!
        .GetMethods(BindingFlags.Static | BindingFlags.NonPublic | BindingFlags.Public)
        .First(m => m.Name == "SetExecutionContext" && m.GetParameters().Length == 2)
        .CreateDelegate<ContextSetter>();

    private static GrainType NameOf(Type type)
    {
        if (type.GetCustomAttribute<GrainTypeAttribute>() is { } named)
            return named.GetGrainType(null!, type);
        var name = type.Name.ToLowerInvariant();
        const string Suffix = "grain";
        return GrainType.Create(name.Length > Suffix.Length && name.EndsWith(Suffix, StringComparison.Ordinal) ? name[..^Suffix.Length] : name);
    }

    private static ConstructorInfo ChooseConstructor(Type type)
    {
        var all = type.GetConstructors();
        return Array.Find(all, c => c.IsDefined(typeof(ActivatorUtilitiesConstructorAttribute)))
            ?? all.MaxBy(c => c.GetParameters().Length)
            ?? throw new InvalidOperationException($"{type} has no public constructor.");
    }

    private bool Overrides(string method)
    {
        var map = Type.GetInterfaceMap(typeof(IGrainBase));
        var target = map.TargetMethods[Array.FindIndex(map.InterfaceMethods, m => m.Name == method)];
        return target.DeclaringType != typeof(Grain) && target.DeclaringType != typeof(IGrainBase);
    }
}
