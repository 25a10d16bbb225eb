using Cavra.Actors.Application.Databases;

namespace Cavra.Actors.Application.Tests.Databases;

public sealed class StoredRowChangeReaderTests
{
    [Theory]
    [InlineData("public.a: 12 deleted", "delete", false)]
    [InlineData("public.a: 12 inserted by others since", "insert", true)]
    public void AddRowChange_StoredTitle_BecomesFields(string title, string action, bool isByOthers) =>
        StoredRowChangeReader.AddRowChange(new(title, [], [], false, false)).Change.ShouldBe(new("public.a", action, 12, isByOthers));
}
