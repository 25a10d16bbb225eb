using Serilog.Events;
using Serilog.Parsing;

namespace Cavra.Actors.Telemetry.Logging;

/// <summary>Renders messages as Microsoft.Extensions.Logging does. Serilog's own rendering would put strings in quotes.</summary>
internal static class LogMessageRenderer
{
    /// <summary>For a log state without a template, Serilog stores the whole message in one property. Returns that property's name.</summary>
    internal static string? FindMessageProperty(MessageTemplate template) =>
        template.Text.EndsWith(":l}", StringComparison.Ordinal) && template.Tokens is IReadOnlyList<MessageTemplateToken> and [PropertyToken only]
            ? only.PropertyName
            : null;

    internal static string RenderMessage(LogEvent logEvent)
    {
        var text = new StringBuilder(logEvent.MessageTemplate.Text.Length * 2);
        foreach (var token in logEvent.MessageTemplate.Tokens)
        {
            if (token is not PropertyToken property || !logEvent.Properties.TryGetValue(property.PropertyName, out var value))
            {
                text.Append(token.ToString());
                continue;
            }

            var rendered = IsSecretField(LogFieldName.FromPropertyName(property.PropertyName), value)
                ? LogRedactor.Mask
                : RenderValue(value, property.Format) ?? "null";
            text.Append(property.Alignment switch
            {
                null => rendered,
                { Direction: AlignmentDirection.Left, Width: var width } => rendered.PadRight(width),
                { Width: var width } => rendered.PadLeft(width),
            });
        }

        return text.ToString();
    }

    internal static string? RenderValue(LogEventPropertyValue value, string? format = null) => value switch
    {
        ScalarValue { Value: IFormattable formattable } => formattable.ToString(format, CultureInfo.InvariantCulture),
        ScalarValue scalar => scalar.Value?.ToString(),
        SequenceValue sequence => string.Join(", ", sequence.Elements.Select(element => RenderValue(element))),
        DictionaryValue dictionary => string.Join(", ", dictionary.Elements.Select(pair => $"[{RenderValue(pair.Key)}, {RenderValue(pair.Value)}]")),
        _ => value.ToString(),
    };

    /// <summary>Returns whether the value must be masked based on its field name alone.</summary>
    internal static bool IsSecretField(LogFieldName name, LogEventPropertyValue value) =>
        name.IsSecret && value is not ScalarValue { Value: null or bool };
}
