using System.Text.RegularExpressions;

namespace Cavra.Actors.Importers;

/// <summary>The resolved target of a variable reference in an imported script.</summary>
internal abstract record ScriptReference;

/// <summary>A reference to the value of a runbook input.</summary>
internal sealed record InputReference(DraftInput Input) : ScriptReference
{
    /// <summary>Whether the source tool passes the value literally, without shell splitting or expansion.</summary>
    internal bool IsData { get; init; }

    internal string Name => Input.Name;
}

/// <summary>A reference to a credential. The step receives it in an environment variable, or as a file if the variable name is empty.</summary>
internal sealed record SecretReference(string Credential, string Variable) : ScriptReference;

/// <summary>A reference or construct that has no runbook equivalent.</summary>
internal sealed record UnknownReference(string What, string Instead) : ScriptReference;

/// <summary>How input values are passed into a script.</summary>
internal enum InputStyle
{
    /// <summary>As templates that the worker replaces with quoted variables.</summary>
    Quoted,

    /// <summary>As environment variables, for a shell that receives the script as an argument.</summary>
    Variables,

    /// <summary>As templates embedded in non-shell code. Only inputs with restricted values are allowed there.</summary>
    Code,
}

/// <summary>A script whose references have been rewritten to Cavra's syntax.</summary>
/// <param name="Inputs">The inputs that the script reads from environment variables.</param>
/// <param name="Unknown">The first reference that could not be converted. If it is set, the script is unusable.</param>
internal sealed record ReferencedScript(string Text, IReadOnlyList<string> Inputs, IReadOnlyList<SecretReference> Secrets, UnknownReference? Unknown);

/// <summary>
/// Rewrites the variable references in an imported script. Other tools substitute values anywhere in the text. Cavra passes each value as a
/// single word of data, so a reference inside single quotes is moved out of the quotes.
/// </summary>
internal sealed class ScriptReferences(Regex references, Func<Match, ScriptReference> resolve, InputStyle style)
{
    private readonly List<string> _inputs = [];
    private readonly List<SecretReference> _secrets = [];
    private readonly StringBuilder _text = new();

    // The open quotes and parentheses. A stack is needed because a command substitution starts a new quoting context.
    private readonly Stack<char> _open = new();
    private UnknownReference? _unknown;

    /// <summary>Returns the environment variable that carries an input when the style is <see cref="InputStyle.Variables"/>.</summary>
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

        // Variable references cannot be inserted here: quotes are literal in a here-document, and other languages read variables
        // differently.
        if (_secrets.Count + _inputs.Count > 0 && (style == InputStyle.Code || script.Contains("<<", StringComparison.Ordinal)))
            _unknown ??= new(
                "a value in a here-document, or a secret in a non-shell script",
                "rewrite the step to read the value from a variable"
            );
        return new ReferencedScript(_text.ToString(), [.. _inputs.Distinct()], [.. _secrets.Distinct()], _unknown);
    }

    /// <summary>Writes the replacement for a reference and returns the index at which to continue scanning.</summary>
    private int Replace(string script, Match match, int next)
    {
        var isQuoted = _open.Count > 0 && _open.Peek() == '\'';
        // Close the single quotes before the reference and reopen them after it, omitting empty pairs.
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
            // The reference is inside a shell comment, so write only its name.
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
