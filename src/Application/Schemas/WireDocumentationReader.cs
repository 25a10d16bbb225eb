using System.Reflection;
using System.Xml.Linq;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.Schemas;

/// <summary>
/// Reads the XML documentation of wire types and their members for use in schemas and reference pages. The compiler writes the XML file
/// next to each assembly; without it, schemas have no descriptions.
/// </summary>
public static class WireDocumentationReader
{
    private static readonly Lazy<Dictionary<string, XElement>> Members = new(LoadXmlDocumentation);

    /// <summary>Returns the summary of a type or property as plain text, or null if it has none.</summary>
    public static string? GetSummary(MemberInfo member)
    {
        var type = (member as Type ?? member.DeclaringType!).FullName!.Replace('+', '.');
        var element = member is Type ? Members.Value.GetValueOrDefault("T:" + type)?.Element("summary")
            : Members.Value.GetValueOrDefault($"P:{type}.{member.Name}")?.Element("summary")
                // A positional record documents its members as constructor parameters.
                ?? Members.Value.GetValueOrDefault("T:" + type)?.Elements("param").FirstOrDefault(p => (string?)p.Attribute("name") == member.Name);
        return element is null ? null : ToPlainText(element);
    }

    private static Dictionary<string, XElement> LoadXmlDocumentation()
    {
        var file = Path.Combine(AppContext.BaseDirectory, typeof(AgentFrame).Assembly.GetName().Name + ".xml");
        return File.Exists(file)
            ? XDocument.Load(file).Descendants("member").ToDictionary(m => (string)m.Attribute("name")!, StringComparer.Ordinal)
            : [];
    }

    private static string ToPlainText(XElement element)
    {
        var text = new StringBuilder();
        foreach (var node in element.Nodes())
        {
            if (node is XText plain) text.Append(plain.Value);
            else if (node is XElement { Name.LocalName: "c" } code) text.Append(CultureInfo.InvariantCulture, $"`{code.Value}`");
            else if (node is XElement link) text.Append(CultureInfo.InvariantCulture, $"`{ToWireName(link)}`");
        }

        return string.Join(' ', text.ToString().Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
    }

    private static string ToWireName(XElement link)
    {
        var reference = (string?)link.Attribute("cref") ?? (string?)link.Attribute("name") ?? "";
        return JsonNamingPolicy.SnakeCaseLower.ConvertName(reference[(reference.LastIndexOf('.') + 1)..]);
    }
}
