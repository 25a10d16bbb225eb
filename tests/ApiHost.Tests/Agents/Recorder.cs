using System.Reflection;

namespace Cavra.Actors.ApiHost.Tests.Agents;

/// <summary>A stand-in for any interface of which a test needs only a few methods.</summary>
#pragma warning disable CA1852 // A proxy's base must be open.
internal class Recorder : DispatchProxy
#pragma warning restore CA1852
{
    private Func<MethodInfo, object?[], object?> _answer = (_, _) => null;

    /// <summary>Creates a proxy that handles every call with <paramref name="answer"/>.</summary>
    public static T Of<T>(Func<MethodInfo, object?[], object?> answer)
        where T : class
    {
        var made = Create<T, Recorder>();
        ((Recorder)(object)made)._answer = answer;
        return made;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => _answer(targetMethod!, args ?? []);
}
