using System.Text.RegularExpressions;

namespace Cavra.Actors.Importers;

/// <summary>The resolved target of a variable reference in an imported script.</summary>
internal abstract record ScriptReference;

/// <summary>A reference to the value of a runbook input.</summary>
internal sealed record InputReference(DraftInput Input) : ScriptReference
{
    /// <summary>Whether the source tool passes the value literally, without shell splitting or expansion.</summary>
    internal bool IsLiteral { get; init; }

    internal string Name => Input.Name;
}

/// <summary>A reference to a credential. The step receives it in an environment variable, or as a file if the variable name is empty.</summary>
internal sealed record SecretReference(string Credential, string Variable) : ScriptReference;

/// <summary>A reference or construct that has no runbook equivalent.</summary>
internal sealed record UnknownReference(string Description, string Workaround) : ScriptReference;

/// <summary>How input values are passed into a script.</summary>
internal enum ScriptInputStyle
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
/// <param name="UnresolvedReference">The first reference that could not be converted. If it is set, the script is unusable.</param>
internal sealed record RewrittenScript(
    string Text, IReadOnlyList<string> Inputs, IReadOnlyList<SecretReference> Secrets, UnknownReference? UnresolvedReference);

/// <summary>
/// Rewrites the variable references in an imported script. Other tools substitute values anywhere in the text. Cavra passes each value as a
/// single word of data, so a reference inside single quotes is moved out of the quotes.
/// </summary>
internal sealed class ScriptReferenceRewriter(BoundedRegex referenceRegex, Func<Match, ScriptReference> resolve, ScriptInputStyle style)
{
    private readonly List<string> _inputs = [];
    private readonly List<SecretReference> _secrets = [];
    private readonly StringBuilder _text = new();

    // The open quotes and parentheses. A stack is needed because a command substitution starts a new quoting context.
    private readonly Stack<char> _openDelimiters = new();
    private UnknownReference? _firstUnresolved;

    /// <summary>Returns the environment variable that carries an input when the style is <see cref="ScriptInputStyle.Variables"/>.</summary>
    internal static string GetInputVariableName(string input) => "input_" + input;

    internal static RewrittenScript RewriteReferences(
        string script, BoundedRegex referenceRegex, Func<Match, ScriptReference> resolve, ScriptInputStyle style) =>
        new ScriptReferenceRewriter(referenceRegex, resolve, style).RewriteScript(script);

    private RewrittenScript RewriteScript(string script)
    {
        var matches = referenceRegex.Matches(script).ToDictionary(m => m.Index);
        for (var i = 0; i < script.Length;)
        {
            if (matches.TryGetValue(i, out var match))
            {
                i = ReplaceReference(script, match, i + match.Length);
                continue;
            }

            if (style != ScriptInputStyle.Code) UpdateQuotingState(script, i);
            _text.Append(script[i++]);
        }

        // Variable references cannot be inserted here: quotes are literal in a here-document, and other languages read variables
        // differently.
        if (_secrets.Count + _inputs.Count > 0 && (style == ScriptInputStyle.Code || script.Contains("<<", StringComparison.Ordinal)))
            _firstUnresolved ??= new(
                "a value in a here-document, or a secret in a non-shell script",
                "rewrite the step to read the value from a variable"
            );
        return new RewrittenScript(_text.ToString(), [.. _inputs.Distinct()], [.. _secrets.Distinct()], _firstUnresolved);
    }

    /// <summary>Writes the replacement for a reference and returns the index at which to continue scanning.</summary>
    private int ReplaceReference(string script, Match match, int nextIndex)
    {
        var isQuoted = _openDelimiters.Count > 0 && _openDelimiters.Peek() == '\'';
        // Close the single quotes before the reference and reopen them after it, omitting empty pairs.
        if (isQuoted && _text[^1] == '\'') _text.Length--;
        else if (isQuoted) _text.Append('\'');
        AppendReference(resolve(match));
        if (!isQuoted) return nextIndex;
        if (nextIndex < script.Length && script[nextIndex] == '\'')
        {
            _openDelimiters.Pop();
            return nextIndex + 1;
        }

        _text.Append('\'');
        return nextIndex;
    }

    private void UpdateQuotingState(string script, int index)
    {
        var c = script[index];
        var top = _openDelimiters.Count > 0 ? _openDelimiters.Peek() : ' ';
        if (top == '\n')
        {
            if (c == '\n') _openDelimiters.Pop();
        }
        else if (top == '\'')
        {
            if (c == '\'') _openDelimiters.Pop();
        }
        else if (IsEscaped(script, index))
        {
            return;
        }
        else if (c == '"')
        {
            if (top == '"') _openDelimiters.Pop();
            else _openDelimiters.Push(c);
        }
        else if (c == '(' && (top != '"' || (index > 0 && script[index - 1] == '$')))
        {
            _openDelimiters.Push(c);
        }
        else if (top != '"')
        {
            if (c == ')' && top == '(') _openDelimiters.Pop();
            else if (c == '\'') _openDelimiters.Push(c);
            else if (c == '#' && (index == 0 || char.IsWhiteSpace(script[index - 1]))) _openDelimiters.Push('\n');
        }
    }

    private static bool IsEscaped(string script, int index)
    {
        var count = 0;
        while (index - count > 0 && script[index - count - 1] == '\\') count++;
        return count % 2 == 1;
    }

    private void AppendReference(ScriptReference reference)
    {
        var openDelimiter = _openDelimiters.Count > 0 ? _openDelimiters.Peek() : ' ';
        if (reference is InputReference inputReference) inputReference.Input.RecordUsage(inputReference.IsLiteral ? '\'' : openDelimiter);
        switch (reference)
        {
            // The reference is inside a shell comment, so write only its name.
            case InputReference input when openDelimiter == '\n':
                _text.Append(input.Name);
                break;
            case InputReference input when style == ScriptInputStyle.Variables:
                _inputs.Add(input.Name);
                _text.Append(FormatVariableReference(GetInputVariableName(input.Name), openDelimiter));
                break;
            case InputReference input:
                _text.Append("{{inputs.").Append(input.Name).Append("}}");
                break;
            case SecretReference secret:
                _secrets.Add(secret);
                _text.Append(FormatVariableReference(secret.Variable, openDelimiter));
                break;
            case UnknownReference unknown when openDelimiter != '\n':
                _firstUnresolved ??= unknown;
                break;
        }
    }

    private static string FormatVariableReference(string name, char openDelimiter) => openDelimiter == '"' ? $"${{{name}}}" : $"\"${{{name}}}\"";
}
