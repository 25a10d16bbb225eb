using System.Reflection;

namespace Cavra.Actors.ApiHost.Tests.Agents;

/// <summary>A stand-in for any interface of which a test needs only a few methods.</summary>
#pragma warning disable CA1852 // A proxy's base must be open.
internal class InterfaceStandIn : DispatchProxy
#pragma warning restore CA1852
{
    private Func<MethodInfo, object?[], object?> _handler = (_, _) => null;

    /// <summary>Creates a proxy that handles every call with <paramref name="handler"/>.</summary>
    public static T CreateProxy<T>(Func<MethodInfo, object?[], object?> handler)
        where T : class
    {
        var proxy = Create<T, InterfaceStandIn>();
        ((InterfaceStandIn)(object)proxy)._handler = handler;
        return proxy;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => _handler(targetMethod!, args ?? []);
}
