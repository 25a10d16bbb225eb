using System.Text.RegularExpressions;

namespace Cavra.Actors.Importers;

/// <summary>What a reference in another tool's script stands for.</summary>
internal abstract record ScriptReference;

/// <summary>The value of an input.</summary>
internal sealed record InputReference(DraftInput Input) : ScriptReference
{
    /// <summary>Whether the other tool hands the value over as it is, so that no shell takes it apart.</summary>
    internal bool IsData { get; init; }

    internal string Name => Input.Name;
}

/// <summary>A secret: a credential that the step has in a variable, or as a file when that is empty.</summary>
internal sealed record SecretReference(string Credential, string Variable) : ScriptReference;

/// <summary>Nothing that a runbook has.</summary>
internal sealed record UnknownReference(string What, string Instead) : ScriptReference;

/// <summary>How the values of inputs come into a script.</summary>
internal enum InputStyle
{
    /// <summary>As templates that the worker turns into quoted variables.</summary>
    Quoted,

    /// <summary>As variables of the environment, for a shell that gets the script as an argument.</summary>
    Variables,

    /// <summary>As templates in the text of another language; only restricted inputs may stand there.</summary>
    Code,
}

/// <summary>A script with references of our own.</summary>
/// <param name="Text">The script.</param>
/// <param name="Inputs">Inputs that it reads from variables of the same name.</param>
/// <param name="Secrets">Secrets that it uses.</param>
/// <param name="Unknown">The first reference that could not be taken; the script is of no use then.</param>
internal sealed record ReferencedScript(string Text, IReadOnlyList<string> Inputs, IReadOnlyList<SecretReference> Secrets, UnknownReference? Unknown);

/// <summary>
/// Writes the references of a script anew. Other tools put values into the text wherever it stands; here a value stays one word of data, so a
/// reference inside single quotes is taken out of them.
/// </summary>
internal sealed class ScriptReferences(Regex references, Func<Match, ScriptReference> resolve, InputStyle style)
{
    private readonly List<string> _inputs = [];
    private readonly List<SecretReference> _secrets = [];
    private readonly StringBuilder _text = new();

    // Open quotes and parentheses: a command substitution has quotes of its own.
    private readonly Stack<char> _open = new();
    private UnknownReference? _unknown;

    /// <summary>The variable in which a script of the style <see cref="InputStyle.Variables"/> has an input.</summary>
    internal static string VariableOf(string input) => "input_" + input;

    internal static ReferencedScript Write(string script, Regex references, Func<Match, ScriptReference> resolve, InputStyle style) =>
        new ScriptReferences(references, resolve, style).Write(script);

    private ReferencedScript Write(string script)
    {
        var matches = references.Matches(script).ToDictionary(m => m.Index);
        for (var i = 0; i < script.Length;)
        {
            if (matches.TryGetValue(i, out var match))
            {
                i = Replace(script, match, i + match.Length);
                continue;
            }

            if (style != InputStyle.Code) Track(script, i);
            _text.Append(script[i++]);
        }

        // There quotes are part of the text, and in another language a variable is read in another way.
        if (_secrets.Count + _inputs.Count > 0 && (style == InputStyle.Code || script.Contains("<<", StringComparison.Ordinal)))
            _unknown ??= new(
                "a value in a here-document, or a secret in a non-shell script",
                "rewrite the step to read the value from a variable"
            );
        return new ReferencedScript(_text.ToString(), [.. _inputs.Distinct()], [.. _secrets.Distinct()], _unknown);
    }

    /// <summary>Writes a reference and answers where the script goes on.</summary>
    private int Replace(string script, Match match, int next)
    {
        var isQuoted = _open.Count > 0 && _open.Peek() == '\'';
        // The quotes around it end in front of it and begin again behind it; empty ones are left out.
        if (isQuoted && _text[^1] == '\'') _text.Length--;
        else if (isQuoted) _text.Append('\'');
        Add(resolve(match));
        if (!isQuoted) return next;
        if (next < script.Length && script[next] == '\'')
        {
            _open.Pop();
            return next + 1;
        }

        _text.Append('\'');
        return next;
    }

    private void Track(string script, int at)
    {
        var c = script[at];
        var top = _open.Count > 0 ? _open.Peek() : ' ';
        if (top == '\n')
        {
            if (c == '\n') _open.Pop();
        }
        else if (top == '\'')
        {
            if (c == '\'') _open.Pop();
        }
        else if (IsEscaped(script, at))
        {
            return;
        }
        else if (c == '"')
        {
            if (top == '"') _open.Pop();
            else _open.Push(c);
        }
        else if (c == '(' && (top != '"' || (at > 0 && script[at - 1] == '$')))
        {
            _open.Push(c);
        }
        else if (top != '"')
        {
            if (c == ')' && top == '(') _open.Pop();
            else if (c == '\'') _open.Push(c);
            else if (c == '#' && (at == 0 || char.IsWhiteSpace(script[at - 1]))) _open.Push('\n');
        }
    }

    private static bool IsEscaped(string script, int at)
    {
        var count = 0;
        while (at - count > 0 && script[at - count - 1] == '\\') count++;
        return count % 2 == 1;
    }

    private void Add(ScriptReference reference)
    {
        var place = _open.Count > 0 ? _open.Peek() : ' ';
        if (reference is InputReference used) used.Input.StandsAt(used.IsData ? '\'' : place);
        switch (reference)
        {
            // In a comment.
            case InputReference input when place == '\n':
                _text.Append(input.Name);
                break;
            case InputReference input when style == InputStyle.Variables:
                _inputs.Add(input.Name);
                _text.Append(Variable(VariableOf(input.Name), place));
                break;
            case InputReference input:
                _text.Append("{{inputs.").Append(input.Name).Append("}}");
                break;
            case SecretReference secret:
                _secrets.Add(secret);
                _text.Append(Variable(secret.Variable, place));
                break;
            case UnknownReference unknown when place != '\n':
                _unknown ??= unknown;
                break;
        }
    }

    private static string Variable(string name, char place) => place == '"' ? $"${{{name}}}" : $"\"${{{name}}}\"";
}
