using System.Xml;
using System.Xml.Linq;

namespace Cavra.Actors.Importers.Rundeck;

/// <summary>Reads the XML form of Rundeck's jobs into the shape of the YAML form, so that one reader serves both.</summary>
internal static class RundeckXml
{
    private const int MaxDepth = 50;

    /// <summary>The jobs.</summary>
    /// <exception cref="ImportException">It is no XML, has a DTD, or is no list of jobs.</exception>
    internal static SourceList Read(string text)
    {
        var root = Load(text);
        if (root.Name.LocalName is not ("joblist" or "job"))
            throw new ImportException(
                ImportException.UnknownFormat,
                LineOf(root),
                $"the XML root element is <{root.Name.LocalName}>; expected a Rundeck <joblist>"
            );
        IEnumerable<XElement> jobs = root.Name.LocalName == "job" ? [root] : root.Elements().Where(e => e.Name.LocalName == "job");
        return new SourceList(LineOf(root), [.. jobs.Select(Job)]);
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

    private static SourceMap Job(XElement job)
    {
        var fields = new List<SourceField>();
        var filters = new List<SourceField>();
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
                    var commands = new SourceList(LineOf(part), [.. part.Elements().Select(Command)]);
                    fields.Add(Field(part, "sequence", new SourceMap(LineOf(part), [.. Attributes(part), Field(part, "commands", commands)])));
                    break;
                case "dispatch":
                    filters.Add(Field(part, "dispatch", Any(part, 1)));
                    break;
                case "nodefilters":
                    filters.AddRange(Any(part, 1) is SourceMap map ? map.Fields : []);
                    break;
                default:
                    fields.Add(Field(part, part.Name.LocalName, Any(part, 1)));
                    break;
            }
        }

        if (filters.Count > 0) fields.Add(new SourceField(filters[0].Line, "nodefilters", new SourceMap(filters[0].Line, filters)));
        return new SourceMap(LineOf(job), fields);
    }

    private static SourceList Options(XElement options) => new(LineOf(options), [.. options.Elements().Select(Option)]);

    private static SourceNode Option(XElement option)
    {
        var line = LineOf(option);
        var delimiter = option.Attribute("valuesListDelimiter")?.Value is { Length: > 0 } given ? given : ",";
        var fields = Attributes(option)
            .Concat(option.Elements().Select(e => Field(e, e.Name.LocalName, Any(e, 2))))
            .Select(f =>
                f switch
                {
                    { Name: "enforcedvalues" } => f with { Name = "enforced" },
                    { Name: "values", Value: SourceText text } => f with
                    {
                        Value = new SourceList(
                            line,
                            [.. text.Text.Split(delimiter, StringSplitOptions.RemoveEmptyEntries).Select(v => new SourceText(line, v))]
                        ),
                    },
                    _ => f,
                }
            );
        return new SourceMap(line, [.. fields]);
    }

    private static SourceNode Command(XElement command)
    {
        var fields = new List<SourceField>(Attributes(command));
        foreach (var part in command.Elements())
        {
            var name = part.Name.LocalName;
            if (name is "node-step-plugin" or "step-plugin") fields.AddRange(Attributes(part));
            else if (name == "errorhandler") fields.Add(Field(part, name, Command(part)));
            else fields.Add(Field(part, name switch { "scriptargs" => "args", "scriptinterpreter" => "scriptInterpreter", _ => name }, Any(part, 3)));
        }

        return new SourceMap(LineOf(command), fields);
    }

    /// <summary>An element that needs no care of its own.</summary>
    private static SourceNode Any(XElement element, int depth)
    {
        if (depth > MaxDepth) throw new ImportException(ImportException.TooLarge, LineOf(element), $"nested deeper than {MaxDepth} levels");
        if (!element.HasElements && !element.HasAttributes) return new SourceText(LineOf(element), element.Value);
        var fields = Attributes(element).Concat(element.Elements().Select(e => Field(e, e.Name.LocalName, Any(e, depth + 1)))).ToList();
        if (!element.HasElements && element.Value.Length > 0) fields.Add(Field(element, "value", new SourceText(LineOf(element), element.Value)));
        return new SourceMap(LineOf(element), fields);
    }

    private static IEnumerable<SourceField> Attributes(XElement element) =>
        element
            .Attributes()
            .Where(a => !a.IsNamespaceDeclaration)
            .Select(a => Field(element, a.Name.LocalName, new SourceText(LineOf(element), a.Value)));

    private static SourceField Field(XElement element, string name, SourceNode value) => new(LineOf(element), name, value);

    private static int LineOf(XElement element) => ((IXmlLineInfo)element).LineNumber;
}
