using System.Security.Cryptography;
using Cavra.Actors.CommandAnalysis.Code;

namespace Cavra.Actors.Runbooks.Inputs.Places;

/// <summary>One occurrence of a template in a command, with the quoting rules of the interpreters that parse the surrounding text.</summary>
/// <param name="name">The name of the input.</param>
/// <param name="argumentIndex">The index of the argument that contains the template.</param>
internal sealed class TemplateOccurrence(string name, int argumentIndex)
{
    private const string QuotingSample = "a '\"\\$`/&=\n";

    private readonly List<Func<string, string>> _quotingRules = [];

    public string Name { get; } = name;

    public int ArgumentIndex { get; } = argumentIndex;

    /// <summary>Whether the input's declaration allows only values that cannot run as code (see <see cref="SafeInputClassifier"/>).</summary>
    public bool IsInjectionSafe { get; set; }

    /// <summary>The reason that a value could run as code in this position, or null if the position is safe.</summary>
    public string? Problem { get; private set; }

    /// <summary>Identifies the form in which a secret is needed here. Positions that quote it in the same way have the same key.</summary>
    public string SecretKey
    {
        get
        {
            if (_quotingRules.Count == 0)
                return Name;
            var hash = SHA256.HashData(Encoding.UTF8.GetBytes(QuoteValue(QuotingSample)));
            return string.Create(CultureInfo.InvariantCulture, $"{_quotingRules.Count}{Convert.ToHexStringLower(hash, 0, 3)}_{Name}");
        }
    }

    /// <summary>Adds the quoting rule of another interpreter. Add rules from the outermost interpreter to the innermost.</summary>
    public void AddQuotingRule(Func<string, string> rule) => _quotingRules.Add(rule);

    /// <summary>
    /// Adds a rule that prefixes a value with <c>./</c> if the interpreter would otherwise parse it as an option that contains code.
    /// </summary>
    public void AddOptionInjectionGuard(InterpreterSyntax interpreter) =>
        _quotingRules.Add(value => interpreter.IsCodeOption(value) ? "./" + value : value);

    /// <summary>Records an error for this template, unless its input is injection-safe.</summary>
    /// <param name="problem">The error message, with <c>{0}</c> as the placeholder for the template.</param>
    public void RejectUnlessSafe(string problem)
    {
        if (!IsInjectionSafe)
            Problem ??= problem.Replace("{0}", InputTemplateParser.FormatTemplate(Name), StringComparison.Ordinal);
    }

    /// <summary>Applies all quoting rules to the value, innermost first.</summary>
    public string QuoteValue(string value)
    {
        for (var i = _quotingRules.Count - 1; i >= 0; i--)
            value = _quotingRules[i](value);
        return value;
    }
}
