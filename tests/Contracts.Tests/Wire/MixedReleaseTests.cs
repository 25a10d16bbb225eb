using System.Buffers;
using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using Cavra.Actors.Assurance;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Documents;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Serialization.Buffers;

namespace Cavra.Actors.Contracts.Wire;

/// <summary>
/// During an upgrade, silos of two releases exchange the same types. <c>tests/Wire</c> records the members of each release. To record a new
/// release, set <c>CAVRA_RECORD_WIRE</c> to its format number and run the tests. Never delete a recorded release.
/// </summary>
public sealed class MixedReleaseTests : IDisposable
{
    private const string Recorded = "tests/Wire";
    private static readonly Assembly[] Assemblies = [typeof(SessionPlan).Assembly, typeof(DrillSchedule).Assembly];
    private readonly ServiceProvider _services = new ServiceCollection().AddSerializer().BuildServiceProvider();

    public static TheoryData<string> Releases =>
        [.. Directory.GetFiles(Path.Combine(GeneratedDocument.Root, Recorded)).Select(Path.GetFileNameWithoutExtension).Order().Cast<string>()];

    public void Dispose() => _services.Dispose();

    [Fact]
    public void ThisRelease_IsRecordedWhereAsked()
    {
        var known = WireMembers.Describe(Assemblies);
        if (Environment.GetEnvironmentVariable("CAVRA_RECORD_WIRE") is { Length: > 0 } release)
            File.WriteAllText(Path.Combine(GeneratedDocument.Root, Recorded, $"{release}.txt"), known);

        known.ShouldContain("cavra.heartbeat-reply: ");
    }

    [Fact]
    public void MemberOfTheLastRelease_IsWhereThatReleaseLooksForIt()
    {
        var now = Read(WireMembers.Describe(Assemblies));

        var moved = from type in Read(Text(Releases.Last().Data))
                    where now.ContainsKey(type.Key)
                    from member in type.Value
                    where !now[type.Key].Contains(member)
                    select $"{type.Key}: {member}";

        moved.ShouldBeEmpty("a silo of that release sends and expects these; keep their place, name and type, and add a new member beside them");
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public void MemberThatAFormerReleaseLacks_ArrivesFromItWithItsDefault(string release)
    {
        var former = Read(Text(release));

        var wrong = from type in WireMembers.Types(Assemblies)
                    where former.ContainsKey(type.Alias) && type.Type is { IsAbstract: false, ContainsGenericParameters: false }
                    let arrived = WithoutMembers(type.Type)
                    let declared = AsDeclared(type.Type)
                    from member in WireMembers.Of(type.Type)
                    where !former[type.Alias].Any(m => m.Split(' ')[1] == member.Name)
                    let value = Value(arrived, member.Name)
                    let expected = Value(declared, member.Name)
                    where !Same(value, expected)
                    select $"{type.Alias}: {member.Name} arrives as {value ?? "null"}, its default is {expected ?? "null"}";

        wrong.ShouldBeEmpty("a silo of that release does not send these: let what is missing mean the default");
    }

    /// <summary>Deserializes an instance as if it came from a silo that knows none of its members.</summary>
    private object WithoutMembers(Type type)
    {
        using var session = _services.GetRequiredService<Orleans.Serialization.Session.SerializerSessionPool>().GetSession();
        var buffer = new ArrayBufferWriter<byte>();
        var writer = Writer.Create(buffer, session);
        writer.WriteStartObject(0, typeof(object), type);
        // Each base type has two sections: one for its constructor parameters and one for its other members.
        for (var of = type.BaseType; of is not null && of.IsDefined(typeof(GenerateSerializerAttribute), inherit: false); of = of.BaseType)
        {
            writer.WriteEndBase();
            writer.WriteEndBase();
        }

        writer.WriteEndObject();
        writer.Commit();
        return _services.GetRequiredService<Serializer>().Deserialize<object>(buffer.WrittenMemory)!;
    }

    /// <summary>Constructs an instance that leaves every optional member at its declared default.</summary>
    private static object AsDeclared(Type type)
    {
        var parameters = WireMembers.Parameters(type);
        if (parameters.Length == 0) return Activator.CreateInstance(type, nonPublic: true)!;
        object?[] arguments = [.. parameters.Select(p => p.HasDefaultValue && p.DefaultValue is { } value ? value : Empty(p.ParameterType))];
        return type.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Single(c => c.GetParameters().Select(p => p.Name).SequenceEqual(parameters.Select(p => p.Name)))
            .Invoke(arguments);
    }

    private static object? Empty(Type type) => type.IsValueType ? RuntimeHelpers.GetUninitializedObject(type) : null;

    private static object? Value(object of, string member) =>
        of.GetType().GetProperty(member, BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)!.GetValue(of);

    private static bool Same(object? one, object? other) => Equals(one, other)
        || (one is IEnumerable a && other is IEnumerable b && !IsUnset(one) && !IsUnset(other) && a.Cast<object>().SequenceEqual(b.Cast<object>()));

    /// <summary>Returns whether the value is a default immutable array, which throws when enumerated.</summary>
    private static bool IsUnset(object value) => value.GetType().GetProperty("IsDefault")?.GetValue(value) is true;

    private static string Text(string release) => File.ReadAllText(Path.Combine(GeneratedDocument.Root, Recorded, $"{release}.txt"));

    private static Dictionary<string, string[]> Read(string text) => text.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        .Select(line => line.Split(": ", 2))
        .ToDictionary(parts => parts[0], parts => parts[1].Split(", ", StringSplitOptions.RemoveEmptyEntries));
}
