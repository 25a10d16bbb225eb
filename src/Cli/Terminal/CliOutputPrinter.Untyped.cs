using Cavra.Actors.Client;

namespace Cavra.Actors.Cli.Terminal;

// Overloads for the commands that do not use the typed client yet.
internal sealed partial class CliOutputPrinter
{
    internal void PrintJson(JsonElement document, bool indented = true) => PrintJson(new ApiValue(document), indented);

    internal string FormatTime(JsonElement element, string path) => FormatTimeText(element.GetLocalTimeText(path));

    internal void PrintTable(IEnumerable<JsonElement> rows, string emptyMessage, params JsonTableColumn[] columns) =>
        PrintTable<JsonElement>(rows, emptyMessage, columns);

    internal int PrintPage(JsonElement page, string emptyMessage, params JsonTableColumn[] columns) =>
        PrintResponse(page, () => PrintTable(page.GetItems("items"), emptyMessage, columns));

    internal int PrintResponse(JsonElement response, Action printText) => PrintResponse(new ApiValue(response), printText);

    internal int PrintResponse(JsonElement response, string line) => PrintResponse(new ApiValue(response), line);

    internal bool TryPrintJson(JsonElement response) => TryPrintJson(new ApiValue(response));
}
