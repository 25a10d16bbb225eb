using System.Reflection;
using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Cavra.Actors.Testing.Documents;

/// <summary>Reads the XML summaries of an assembly's types and properties as Markdown, for generated documentation pages.</summary>
public sealed partial class XmlSummaryReader
{
    private readonly Dictionary<string, XElement> _members;

    private XmlSummaryReader(Dictionary<string, XElement> members) => _members = members;

    /// <summary>Loads the XML documentation file next to the assembly.</summary>
    public static XmlSummaryReader ForAssembly(Assembly assembly) =>
        new(
            XDocument.Load(Path.ChangeExtension(assembly.Location, ".xml"))
                .Descendants("member")
                .ToDictionary(m => m.Attribute("name")!.Value, m => m, StringComparer.Ordinal)
        );

    /// <summary>Returns the summary of the type, or an empty string if it has none.</summary>
    public string GetSummary(Type type) => GetSummaryById($"T:{type.FullName}");

    /// <summary>Returns the summary of the property, or an empty string if it has none.</summary>
    public string GetSummary(PropertyInfo property) => GetSummaryById($"P:{property.DeclaringType!.FullName}.{property.Name}");

    private string GetSummaryById(string memberId) =>
        _members.TryGetValue(memberId, out var element) && element.Element("summary") is { } summary
            ? WhitespaceRegex().Replace(string.Concat(summary.Nodes().Select(ToMarkdown)), " ").Trim()
            : "";

    private static string ToMarkdown(XNode node) =>
        node switch
        {
            XText text => text.Value,
            XElement { Name.LocalName: "c" } code => $"`{code.Value}`",
            XElement element when element.Attribute("cref") is { } target => $"`{target.Value.Split('.')[^1]}`",
            XElement element => string.Concat(element.Nodes().Select(ToMarkdown)),
            _ => "",
        };

    [GeneratedRegex(@"\s+", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex WhitespaceRegex();
}
