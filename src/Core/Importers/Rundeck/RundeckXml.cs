using System.Xml;
using System.Xml.Linq;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Rundeck;

/// <summary>Parses Rundeck XML jobs into the same structure as the YAML format, so that one importer handles both.</summary>
internal static class RundeckXml
{
    private const int MaxDepth = 50;

    /// <summary>Returns the jobs in an XML document.</summary>
    /// <exception cref="ImportException">The XML is invalid, contains a DTD or is not a job list.</exception>
    internal static RawList Read(string text)
    {
        var root = Load(text);
        if (root.Name.LocalName is not ("joblist" or "job"))
            throw new ImportException(
                ImportException.UnknownFormat,
                LineOf(root),
                $"the XML root element is <{root.Name.LocalName}>; expected a Rundeck <joblist>"
            );
        IEnumerable<XElement> jobs = root.Name.LocalName == "job" ? [root] : root.Elements().Where(e => e.Name.LocalName == "job");
        return new RawList(LineOf(root), [.. jobs.Select(Job)]);
    }

    private static XElement Load(string text)
    {
        var settings = new XmlReaderSettings { DtdProcessing = DtdProcessing.Prohibit, XmlResolver = null };
        try
        {
            using var reader = XmlReader.Create(new StringReader(text), settings);
            var root = XDocument.Load(reader, LoadOptions.SetLineInfo | LoadOptions.PreserveWhitespace).Root!;
            return root;
        }
        catch (XmlException e)
        {
            throw new ImportException(ImportException.Malformed, e.LineNumber, $"the XML is invalid or contains a DTD: {e.Message}");
        }
    }

    private static RawMap Job(XElement job)
    {
        var fields = new List<RawField>();
        var filters = new List<RawField>();
        foreach (var part in job.Elements())
        {
            switch (part.Name.LocalName)
            {
                case "context":
                    fields.AddRange(
                        part.Elements()
                            .Select(e => e.Name.LocalName == "options" ? Field(e, "options", Options(e)) : Field(e, e.Name.LocalName, Any(e, 2)))
                    );
                    break;
                case "sequence":
                    var commands = new RawList(LineOf(part), [.. part.Elements().Select(Command)]);
                    fields.Add(Field(part, "sequence", new RawMap(LineOf(part), [.. Attributes(part), Field(part, "commands", commands)])));
                    break;
                case "dispatch":
                    filters.Add(Field(part, "dispatch", Any(part, 1)));
                    break;
                case "nodefilters":
                    filters.AddRange(Any(part, 1) is RawMap map ? map.Fields : []);
                    break;
                default:
                    fields.Add(Field(part, part.Name.LocalName, Any(part, 1)));
                    break;
            }
        }

        if (filters.Count > 0) fields.Add(new RawField(filters[0].Line, "nodefilters", new RawMap(filters[0].Line, filters)));
        return new RawMap(LineOf(job), fields);
    }

    private static RawList Options(XElement options) => new(LineOf(options), [.. options.Elements().Select(Option)]);

    private static RawNode Option(XElement option)
    {
        var line = LineOf(option);
        var delimiter = option.Attribute("valuesListDelimiter")?.Value is { Length: > 0 } given ? given : ",";
        var fields = Attributes(option)
            .Concat(option.Elements().Select(e => Field(e, e.Name.LocalName, Any(e, 2))))
            .Select(f =>
                f switch
                {
                    { Name: "enforcedvalues" } => f with { Name = "enforced" },
                    { Name: "values", Value: RawScalar text } => f with
                    {
                        Value = new RawList(
                            line,
                            [.. text.Text.Split(delimiter, StringSplitOptions.RemoveEmptyEntries).Select(v => new RawScalar(line, v))]
                        ),
                    },
                    _ => f,
                }
            );
        return new RawMap(line, [.. fields]);
    }

    private static RawNode Command(XElement command)
    {
        var fields = new List<RawField>(Attributes(command));
        foreach (var part in command.Elements())
        {
            var name = part.Name.LocalName;
            if (name is "node-step-plugin" or "step-plugin") fields.AddRange(Attributes(part));
            else if (name == "errorhandler") fields.Add(Field(part, name, Command(part)));
            else fields.Add(Field(part, name switch { "scriptargs" => "args", "scriptinterpreter" => "scriptInterpreter", _ => name }, Any(part, 3)));
        }

        return new RawMap(LineOf(command), fields);
    }

    /// <summary>Converts an element that needs no special handling.</summary>
    private static RawNode Any(XElement element, int depth)
    {
        if (depth > MaxDepth) throw new ImportException(ImportException.TooLarge, LineOf(element), $"nested deeper than {MaxDepth} levels");
        if (!element.HasElements && !element.HasAttributes) return new RawScalar(LineOf(element), element.Value);
        var fields = Attributes(element).Concat(element.Elements().Select(e => Field(e, e.Name.LocalName, Any(e, depth + 1)))).ToList();
        if (!element.HasElements && element.Value.Length > 0) fields.Add(Field(element, "value", new RawScalar(LineOf(element), element.Value)));
        return new RawMap(LineOf(element), fields);
    }

    private static IEnumerable<RawField> Attributes(XElement element) =>
        element
            .Attributes()
            .Where(a => !a.IsNamespaceDeclaration)
            .Select(a => Field(element, a.Name.LocalName, new RawScalar(LineOf(element), a.Value)));

    private static RawField Field(XElement element, string name, RawNode value) => new(LineOf(element), name, value);

    private static int LineOf(XElement element) => ((IXmlLineInfo)element).LineNumber;
}
