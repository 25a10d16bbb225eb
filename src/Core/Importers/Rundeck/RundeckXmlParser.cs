using System.Xml;
using System.Xml.Linq;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Rundeck;

/// <summary>Parses Rundeck XML jobs into the same structure as the YAML format, so that one importer handles both.</summary>
internal static class RundeckXmlParser
{
    private const int MaxDepth = 50;

    /// <summary>Returns the jobs in an XML document.</summary>
    /// <exception cref="ImportException">The XML is invalid, contains a DTD or is not a job list.</exception>
    internal static RawList ParseJobs(string text)
    {
        var root = LoadRootElement(text);
        if (root.Name.LocalName is not ("joblist" or "job"))
            throw new ImportException(
                ImportException.UnknownFormat,
                GetLineNumber(root),
                $"the XML root element is <{root.Name.LocalName}>; expected a Rundeck <joblist>"
            );
        IEnumerable<XElement> jobs = root.Name.LocalName == "job" ? [root] : root.Elements().Where(e => e.Name.LocalName == "job");
        return new RawList(GetLineNumber(root), [.. jobs.Select(ConvertJob)]);
    }

    private static XElement LoadRootElement(string text)
    {
        var settings = new XmlReaderSettings { DtdProcessing = DtdProcessing.Prohibit, XmlResolver = null };
        try
        {
            CheckDepth(text, settings);
            using var reader = XmlReader.Create(new StringReader(text), settings);
            var root = XDocument.Load(reader, LoadOptions.SetLineInfo | LoadOptions.PreserveWhitespace).Root!;
            return root;
        }
        catch (XmlException e)
        {
            throw new ImportException(ImportException.Malformed, e.LineNumber, $"the XML is invalid or contains a DTD: {e.Message}");
        }
    }

    /// <summary>Loading a tree takes time in proportion to the square of its depth, and reading its text is recursive.</summary>
    private static void CheckDepth(string text, XmlReaderSettings settings)
    {
        using var reader = XmlReader.Create(new StringReader(text), settings);
        while (reader.Read())
        {
            if (reader.Depth > 2 * MaxDepth)
                throw new ImportException(ImportException.TooLarge, ((IXmlLineInfo)reader).LineNumber, $"nested deeper than {MaxDepth} levels");
        }
    }

    private static RawMap ConvertJob(XElement job)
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
                            .Select(e => e.Name.LocalName == "options"
                                ? CreateField(e, "options", ConvertOptions(e))
                                : CreateField(e, e.Name.LocalName, ConvertElement(e, 2)))
                    );
                    break;
                case "sequence":
                    var commands = new RawList(GetLineNumber(part), [.. part.Elements().Select(ConvertCommand)]);
                    fields.Add(CreateField(
                        part, "sequence", new RawMap(GetLineNumber(part), [.. ConvertAttributes(part), CreateField(part, "commands", commands)])));
                    break;
                case "dispatch":
                    filters.Add(CreateField(part, "dispatch", ConvertElement(part, 1)));
                    break;
                case "nodefilters":
                    filters.AddRange(ConvertElement(part, 1) is RawMap map ? map.Fields : []);
                    break;
                default:
                    fields.Add(CreateField(part, part.Name.LocalName, ConvertElement(part, 1)));
                    break;
            }
        }

        if (filters.Count > 0) fields.Add(new RawField(filters[0].Line, "nodefilters", new RawMap(filters[0].Line, filters)));
        return new RawMap(GetLineNumber(job), fields);
    }

    private static RawList ConvertOptions(XElement options) => new(GetLineNumber(options), [.. options.Elements().Select(ConvertOption)]);

    private static RawNode ConvertOption(XElement option)
    {
        var line = GetLineNumber(option);
        var delimiter = option.Attribute("valuesListDelimiter")?.Value is { Length: > 0 } customDelimiter ? customDelimiter : ",";
        var fields = ConvertAttributes(option)
            .Concat(option.Elements().Select(e => CreateField(e, e.Name.LocalName, ConvertElement(e, 2))))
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

    private static RawNode ConvertCommand(XElement command)
    {
        var fields = new List<RawField>(ConvertAttributes(command));
        foreach (var part in command.Elements())
        {
            var name = part.Name.LocalName;
            if (name is "node-step-plugin" or "step-plugin") fields.AddRange(ConvertAttributes(part));
            else if (name == "errorhandler") fields.Add(CreateField(part, name, ConvertCommand(part)));
            else fields.Add(CreateField(
                part, name switch { "scriptargs" => "args", "scriptinterpreter" => "scriptInterpreter", _ => name }, ConvertElement(part, 3)));
        }

        return new RawMap(GetLineNumber(command), fields);
    }

    /// <summary>Converts an element that needs no special handling.</summary>
    private static RawNode ConvertElement(XElement element, int depth)
    {
        if (depth > MaxDepth) throw new ImportException(ImportException.TooLarge, GetLineNumber(element), $"nested deeper than {MaxDepth} levels");
        if (!element.HasElements && !element.HasAttributes) return new RawScalar(GetLineNumber(element), element.Value);
        var fields = ConvertAttributes(element)
            .Concat(element.Elements().Select(e => CreateField(e, e.Name.LocalName, ConvertElement(e, depth + 1)))).ToList();
        if (!element.HasElements && element.Value.Length > 0)
            fields.Add(CreateField(element, "value", new RawScalar(GetLineNumber(element), element.Value)));
        return new RawMap(GetLineNumber(element), fields);
    }

    private static IEnumerable<RawField> ConvertAttributes(XElement element) =>
        element
            .Attributes()
            .Where(a => !a.IsNamespaceDeclaration)
            .Select(a => CreateField(element, a.Name.LocalName, new RawScalar(GetLineNumber(element), a.Value)));

    private static RawField CreateField(XElement element, string name, RawNode value) => new(GetLineNumber(element), name, value);

    private static int GetLineNumber(XElement element) => ((IXmlLineInfo)element).LineNumber;
}
