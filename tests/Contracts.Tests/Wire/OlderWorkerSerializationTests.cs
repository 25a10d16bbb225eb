using System.Buffers;
using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Documents;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Serialization.Buffers;

namespace Cavra.Actors.Contracts.Wire;

/// <summary>
/// A worker that is a grain client finishes its step with the types of its own release. <c>tests/Wire</c> records the members of each
/// release. To record a new one, set <c>CAVRA_RECORD_WIRE</c> to its format number and run the tests.
/// </summary>
public sealed class OlderWorkerSerializationTests : IDisposable
{
    private const string BaselineFolder = "tests/Wire";
    private static readonly Assembly[] Assemblies = [typeof(SessionPlan).Assembly];
    private readonly ServiceProvider _services = new ServiceCollection().AddSerializer().BuildServiceProvider();

    public static TheoryData<string> Releases =>
        [.. Directory.GetFiles(Path.Combine(GeneratedDocument.Root, BaselineFolder)).Select(Path.GetFileNameWithoutExtension).Order().Cast<string>()];

    public void Dispose() => _services.Dispose();

    [Fact]
    public void WireMembers_CurrentRelease_AreRecordedOnRequest()
    {
        var description = WireMemberInspector.DescribeTypes(Assemblies);
        if (Environment.GetEnvironmentVariable("CAVRA_RECORD_WIRE") is { Length: > 0 } release)
            File.WriteAllText(Path.Combine(GeneratedDocument.Root, BaselineFolder, $"{release}.txt"), description);

        description.ShouldContain("cavra.heartbeat-reply: ");
    }

    [Fact]
    public void WireMembers_FromLastRelease_KeepPositionNameAndType()
    {
        var current = ParseMembers(WireMemberInspector.DescribeTypes(Assemblies));

        var moved = from type in ParseMembers(ReadBaseline(Releases.Last().Data))
                    where current.ContainsKey(type.Key)
                    from member in type.Value
                    where !current[type.Key].Contains(member)
                    select $"{type.Key}: {member}";

        moved.ShouldBeEmpty("a worker of that release sends and expects these; keep their place, name and type, and add a new member beside them");
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public void Deserialize_MemberMissingInOlderRelease_HasDeclaredDefault(string release)
    {
        var baseline = ParseMembers(ReadBaseline(release));

        var mismatches = from type in WireMemberInspector.GetSerializableTypes(Assemblies)
                         where baseline.ContainsKey(type.Alias) && type.Type is { IsAbstract: false, ContainsGenericParameters: false }
                         let arrived = DeserializeWithoutMembers(type.Type)
                         let declared = CreateWithDefaults(type.Type)
                         from member in WireMemberInspector.GetDeclaredMembers(type.Type)
                         where !baseline[type.Alias].Any(m => m.Split(' ')[1] == member.Name)
                         let value = GetPropertyValue(arrived, member.Name)
                         let expected = GetPropertyValue(declared, member.Name)
                         where !AreEquivalent(value, expected)
                         select $"{type.Alias}: {member.Name} arrives as {value ?? "null"}, its default is {expected ?? "null"}";

        mismatches.ShouldBeEmpty("a worker of that release does not send these: let what is missing mean the default");
    }

    /// <summary>Deserializes an instance as if it came from a worker that knows none of its members.</summary>
    private object DeserializeWithoutMembers(Type type)
    {
        using var session = _services.GetRequiredService<Orleans.Serialization.Session.SerializerSessionPool>().GetSession();
        var buffer = new ArrayBufferWriter<byte>();
        var writer = Writer.Create(buffer, session);
        writer.WriteStartObject(0, typeof(object), type);
        // Each base type has two sections: one for its constructor parameters and one for its other members.
        for (var baseType = type.BaseType; baseType is not null
            && baseType.IsDefined(typeof(GenerateSerializerAttribute), inherit: false); baseType = baseType.BaseType)
        {
            writer.WriteEndBase();
            writer.WriteEndBase();
        }

        writer.WriteEndObject();
        writer.Commit();
        return _services.GetRequiredService<Serializer>().Deserialize<object>(buffer.WrittenMemory)!;
    }

    /// <summary>Constructs an instance that leaves every optional member at its declared default.</summary>
    private static object CreateWithDefaults(Type type)
    {
        var parameters = WireMemberInspector.GetPositionalParameters(type);
        if (parameters.Length == 0) return Activator.CreateInstance(type, nonPublic: true)!;
        object?[] arguments = [.. parameters.Select(
            p => p.HasDefaultValue && p.DefaultValue is { } value ? value : GetDefaultValue(p.ParameterType))];
        return type.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Single(c => c.GetParameters().Select(p => p.Name).SequenceEqual(parameters.Select(p => p.Name)))
            .Invoke(arguments);
    }

    private static object? GetDefaultValue(Type type) => type.IsValueType ? RuntimeHelpers.GetUninitializedObject(type) : null;

    private static object? GetPropertyValue(object instance, string member) =>
        instance.GetType().GetProperty(member, BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)!.GetValue(instance);

    private static bool AreEquivalent(object? left, object? right) => Equals(left, right)
        || (left is IEnumerable a && right is IEnumerable b && !IsDefaultArray(left) && !IsDefaultArray(right)
            && a.Cast<object>().SequenceEqual(b.Cast<object>()));

    /// <summary>Returns whether the value is a default immutable array, which throws when enumerated.</summary>
    private static bool IsDefaultArray(object value) => value.GetType().GetProperty("IsDefault")?.GetValue(value) is true;

    private static string ReadBaseline(string release) => File.ReadAllText(Path.Combine(GeneratedDocument.Root, BaselineFolder, $"{release}.txt"));

    private static Dictionary<string, string[]> ParseMembers(string text) => text.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        .Select(line => line.Split(": ", 2))
        .ToDictionary(parts => parts[0], parts => parts[1].Split(", ", StringSplitOptions.RemoveEmptyEntries));
}
