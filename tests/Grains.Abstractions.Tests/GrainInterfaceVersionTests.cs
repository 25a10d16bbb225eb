using System.Reflection;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Documents;
using Orleans.CodeGeneration;

namespace Cavra.Actors.Grains.Abstractions.Tests;

/// <summary>
/// Releases with the same format run together while servers are replaced, so a change to a grain interface needs a new format. The version
/// makes such a change deliberate.
/// </summary>
public sealed class GrainInterfaceVersionTests
{
    private const string BaselinePath = "tests/Stored/grain-interfaces.txt";

    [Fact]
    public void GrainInterface_MethodsChanged_HasNewVersion()
    {
        var current = typeof(IExecutionSession).Assembly.GetTypes()
            .Where(t => t.IsInterface && typeof(IGrain).IsAssignableFrom(t))
            .OrderBy(t => t.Name, StringComparer.Ordinal)
            .ToDictionary(t => $"{t.Name} {GetInterfaceVersion(t)}", FormatMethodSignatures);
        var baseline = File.ReadAllLines(Path.Combine(GeneratedDocument.Root, BaselinePath)).Select(l => l.Split(": "))
            .ToDictionary(l => l[0], l => l[1]);

        foreach (var (name, methods) in current.Where(n => baseline.ContainsKey(n.Key)))
            methods.ShouldBe(
                baseline[name],
                $"{name} changed: increment its [Version], and raise the format unless it is unreleased"
            );

        var text = new StringBuilder();
        foreach (var (name, methods) in current) text.Append(name).Append(": ").Append(methods).Append('\n');
        GeneratedDocument.CompareOrWrite(BaselinePath, text.ToString()).ShouldBeNull();
    }

    private static ushort GetInterfaceVersion(Type type) =>
        type.GetCustomAttributes(typeof(VersionAttribute), inherit: false).Cast<VersionAttribute>().SingleOrDefault()?.Version ?? 0;

    private static string FormatMethodSignatures(Type type) => string.Join(", ", type.GetMethods()
        .Select(m => $"{m.GetWireName()}({string.Join(", ", ListSentTypes(m))})")
        .Order(StringComparer.Ordinal));

    /// <summary>Orleans does not serialize a cancellation token, so adding one does not change the message.</summary>
    private static IEnumerable<string> ListSentTypes(MethodInfo method) =>
        method.GetParameters().Select(p => p.ParameterType.Name).Where(name => name != nameof(CancellationToken));
}
