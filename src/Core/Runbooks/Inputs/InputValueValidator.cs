using System.Collections.Frozen;
using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>The result of validating a session's inputs.</summary>
/// <param name="Values">The value of each declared input. An omitted optional input is an empty string.</param>
/// <param name="Problems">The error messages by input name, reported as <c>inputs_invalid</c>.</param>
public sealed record InputValidationResult(
    IReadOnlyDictionary<string, string> Values, ImmutableSortedDictionary<string, ImmutableArray<string>> Problems)
{
    /// <summary>The file inputs. The string value of each one is the path at which a step can read the file.</summary>
    public ImmutableArray<InputFile> Files { get; init; } = [];

    /// <summary>The required inputs that have no value.</summary>
    public ImmutableArray<string> Missing { get; init; } = [];

    /// <summary>The other inputs that have neither a value nor a default.</summary>
    internal ImmutableArray<string> Omitted { get; init; } = [];

    /// <summary>The values of secret inputs and arguments, once <see cref="Values"/> has placeholders for them.</summary>
    internal IReadOnlyDictionary<string, string> Secrets { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>A keyed hash of each of the <see cref="Secrets"/>.</summary>
    internal IReadOnlyDictionary<string, string> Fingerprints { get; init; } = ImmutableDictionary<string, string>.Empty;

    public bool IsValid => Problems.IsEmpty;
}

/// <summary>Validates the input values that an operator supplied against the runbook's declarations.</summary>
public static class InputValueValidator
{
    private static readonly TimeSpan NoMatchTimeout = Regex.InfiniteMatchTimeout;

    /// <summary>Validates JSON-encoded input values and applies defaults.</summary>
    /// <param name="uploadedFileSizes">The sizes of uploaded files, by digest.</param>
    /// <param name="arguments">The arguments that the runbook passes to the runbooks that it uses. Callers cannot set them.</param>
    public static InputValidationResult ValidateInputs(
        ImmutableArray<InputDeclaration> declarations,
        IReadOnlyDictionary<string, string> jsonValues,
        IReadOnlyDictionary<string, long>? uploadedFileSizes = null,
        ImmutableArray<InputDeclaration> arguments = default
    )
    {
        var files = ImmutableArray.CreateBuilder<InputFile>();
        var texts = new Dictionary<string, string>(StringComparer.Ordinal);
        var lists = declarations.Where(d => d.Type == InputType.List).Select(d => d.Name).ToHashSet(StringComparer.Ordinal);
        var problems = ImmutableSortedDictionary.CreateBuilder<string, ImmutableArray<string>>(StringComparer.Ordinal);
        var fileInputs = declarations.Where(d => d.Type == InputType.File).Select(d => d.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var (name, value) in jsonValues)
        {
            if (fileInputs.Contains(name) && value != "null")
            {
                if (FileInputResolver.ResolveFile(
                    name, value, uploadedFileSizes ?? ImmutableDictionary<string, long>.Empty, out var fileError) is { } file)
                    files.Add(file);
                else
                    problems[name] = [fileError!];
            }
            else if (TryReadJsonValue(value, lists.Contains(name), out var text, out var problem))
                texts[name] = text!;
            else if (problem is not null)
                problems[name] = [problem];
        }

        foreach (var name in jsonValues.Keys.Where(n => !declarations.Any(d => d.Name == n)))
            problems[name] = [FormatUnknownInputError(name, declarations)];
        var values = declarations.ToDictionary(d => d.Name, _ => "", StringComparer.Ordinal);
        List<string> missing = [], omitted = [];
        foreach (var input in declarations.Where(d => !problems.ContainsKey(d.Name)))
        {
            var suppliedValue = files.FirstOrDefault(f => f.Input == input.Name)?.Path ?? texts.GetValueOrDefault(input.Name) ?? input.Default;
            if (suppliedValue is null)
                (input.Required ? missing : omitted).Add(input.Name);
            if (suppliedValue is not null && ValidateValue(input, suppliedValue) is { } problem)
                problems[input.Name] = [problem];
            else if (input.Type == InputType.List)
                ListInputExpander.AddListToValues(values, input.Name, suppliedValue ?? "[]");
            else
                values[input.Name] = suppliedValue ?? "";
        }

        foreach (var name in missing)
            problems[name] = ["is required."];
        if (!arguments.IsDefaultOrEmpty && problems.Count == 0)
            ResolveArguments(arguments, values, problems);
        var result = new InputValidationResult(values.ToFrozenDictionary(StringComparer.Ordinal), problems.ToImmutable());
        return result with { Files = files.ToImmutable(), Missing = [.. missing], Omitted = [.. omitted] };
    }

    private static void ResolveArguments(
        ImmutableArray<InputDeclaration> arguments, Dictionary<string, string> values, IDictionary<string, ImmutableArray<string>> problems)
    {
        var resolver = new RunbookArgumentResolver(values, problems);
        var outputReferences = DeferredArgumentResolver.MapOutputDependencies(arguments);
        // Step outputs are not known yet, so use each output's name as a placeholder value.
        foreach (var name in outputReferences.SelectMany(f => f.Value))
            values.TryAdd(name, name);
        foreach (var argument in arguments)
            resolver.ResolveArgument(argument, validate: !outputReferences.ContainsKey(argument.Name));
        foreach (var name in outputReferences.SelectMany(f => f.Value))
            values.Remove(name);
    }

    /// <summary>Returns an error message if the value is invalid for the input, or null.</summary>
    internal static string? ValidateValue(InputDeclaration input, string value) =>
        input.Type == InputType.List ? ValidateList(input, value) : ValidateScalar(input, value);

    /// <summary>Returns an error message if a single value or list item is invalid, or null.</summary>
    internal static string? ValidateScalar(InputDeclaration input, string value)
    {
        if (value.Length > input.MaxLength)
            return $"has {value.Length} characters; the maximum is {input.MaxLength}.";
        if (UnsafeCharacterValidator.ValidateText(value, multiline: true) is { } unsafeText)
            return unsafeText + ".";
        if (SecretPlaceholder.IsInText(value))
            return $"contains the reserved text {SecretPlaceholder.VariablePrefix}.";
        if (ValidateType(input.Type, value) is { } typeError)
            return typeError;
        if (!input.Enum.IsEmpty && !input.Enum.Contains(value))
            return $"must be one of {string.Join(", ", input.Enum)}.";
        if (input.Pattern is not null && !CreateFullMatchRegex(input.Pattern).IsMatch(value))
            return $"must match {input.Pattern}.";
        return null;
    }

    /// <summary>
    /// Creates a regex that must match the entire value. Anchors with <c>\z</c>, because <c>$</c> also matches before a trailing newline.
    /// </summary>
    internal static Regex CreateFullMatchRegex(string pattern) =>
        new(@"\A(?:" + pattern + @")\z", RegexOptions.NonBacktracking | RegexOptions.CultureInvariant, NoMatchTimeout);

    private static string? ValidateType(InputType type, string value) =>
        type switch
        {
            InputType.Integer => long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _)
                ? null
                : "must be a whole number.",
            InputType.Number => SafeInputClassifier.IsNumber(value) ? null : "must be a number.",
            InputType.Boolean => value is "true" or "false" ? null : "must be true or false.",
            _ => null,
        };

    private static string? ValidateList(InputDeclaration input, string json)
    {
        if (ListInputExpander.ParseItems(json) is not { } items)
            return "must be a list of strings, numbers or booleans.";
        if (items.Count > ListInputExpander.MaxItems)
            return $"has {items.Count} items; the maximum is {ListInputExpander.MaxItems}.";
        if (items.Sum(i => i.Length) is var length and > ListInputExpander.MaxTotalLength)
            return $"has {length} characters in total; the maximum is {ListInputExpander.MaxTotalLength}.";
        if (input.Required && items.Count == 0)
            return "must have at least one item.";
        return items
            .Select((item, i) => ValidateScalar(input, item) is { } problem ? $"has an invalid item at position {i + 1}: it {problem}" : null)
            .FirstOrDefault(p => p is not null);
    }

    private static bool TryReadJsonValue(string json, bool isList, out string? text, out string? problem)
    {
        (text, problem) = (null, null);
        try
        {
            using var document = JsonDocument.Parse(json);
            var element = document.RootElement;
            switch (element.ValueKind)
            {
                case not JsonValueKind.Null when isList:
                    // Read the items now, because an unpaired surrogate throws only when its string is read.
                    _ = ListInputExpander.ParseItems(json);
                    text = json;
                    return true;
                case JsonValueKind.String:
                    text = element.GetString();
                    return true;
                case JsonValueKind.Number:
                    text = element.GetRawText();
                    return true;
                case JsonValueKind.True or JsonValueKind.False:
                    text = element.GetBoolean() ? "true" : "false";
                    return true;
                case JsonValueKind.Null:
                    return false;
                case JsonValueKind.Array:
                    problem = "takes one value, not a list.";
                    return false;
                default:
                    problem = "must be text, a number or a boolean.";
                    return false;
            }
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            problem = "is not valid JSON text.";
            return false;
        }
    }

    private static string FormatUnknownInputError(string name, ImmutableArray<InputDeclaration> declarations) =>
        SpellingSuggester.FindClosestMatch(name, declarations.Select(d => d.Name)) is { } suggestion
            ? $"is not an input of this runbook. Did you mean {suggestion}?"
            : "is not an input of this runbook.";
}
