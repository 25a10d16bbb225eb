using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Sessions;

/// <summary>
/// A step's command as written in the runbook: an argument vector or, with <c>shell: true</c>, a single script.
/// Serialized as an array of strings or a single string, respectively.
/// </summary>
[GenerateSerializer, Alias("cavra.step-command"), Immutable]
[JsonConverter(typeof(StepCommandJsonConverter))]
public sealed record StepCommand
{
    /// <summary>The argument vector, starting with the program. If <see cref="Shell"/> is true, it contains only the script.</summary>
    [Id(0)] public required ImmutableArray<string> Argv { get; init; }

    /// <summary>Whether the single element is a script. It runs in the shell that its first line names, or else in <c>/bin/sh</c>.</summary>
    [Id(1)] public bool Shell { get; init; }

    /// <summary>The argument vector that is actually executed, with a script wrapped in <c>/bin/sh -c</c>.</summary>
    public ImmutableArray<string> ExecArgv => Shell ? ["/bin/sh", "-c", Argv[0]] : Argv;

    /// <summary>The script, or the argv as a quoted command line. For display only.</summary>
    public override string ToString() => Shell ? Argv[0] : ShellQuoting.FormatCommand(Argv);

    /// <summary>Compares the argument vector element by element, and the shell flag.</summary>
    public bool Equals(StepCommand? other) => other is not null && Shell == other.Shell && Argv.AsSpan().SequenceEqual(other.Argv.AsSpan());

    /// <inheritdoc/>
    public override int GetHashCode()
    {
        var hash = default(HashCode);
        hash.Add(Shell);
        foreach (var argument in Argv.AsSpan()) hash.Add(argument, StringComparer.Ordinal);
        return hash.ToHashCode();
    }
}

/// <summary>Reads and writes <see cref="StepCommand"/> as a JSON array or string.</summary>
public sealed class StepCommandJsonConverter : JsonConverter<StepCommand>
{
    /// <inheritdoc/>
    public override StepCommand Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType == JsonTokenType.String) return new() { Argv = [reader.GetString()!], Shell = true };
        if (reader.TokenType != JsonTokenType.StartArray) throw new JsonException(
            "a command must be an array of strings, or a single string with shell: true");
        var argv = ImmutableArray.CreateBuilder<string>();
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
            argv.Add(reader.GetString() ?? throw new JsonException("a command's elements must be strings"));
        return new() { Argv = argv.DrainToImmutable() };
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, StepCommand value, JsonSerializerOptions options)
    {
        if (value.Shell)
        {
            writer.WriteStringValue(value.Argv[0]);
            return;
        }

        writer.WriteStartArray();
        foreach (var element in value.Argv) writer.WriteStringValue(element);
        writer.WriteEndArray();
    }
}
