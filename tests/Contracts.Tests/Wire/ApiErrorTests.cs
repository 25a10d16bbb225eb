using System.Reflection;

namespace Cavra.Actors.Wire;

public sealed class ApiErrorTests
{
    [Fact]
    public void DeclaredCodes_EachField_HasSnakeCaseValueAndErrorStatus()
    {
        var fields = typeof(ApiError).GetFields(BindingFlags.Public | BindingFlags.Static);

        fields.Length.ShouldBe(ApiError.All.Count);
        foreach (var field in fields)
        {
            var code = field.GetValue(null).ShouldBeOfType<ApiError>();
            code.Value.ShouldBe(JsonNamingPolicy.SnakeCaseLower.ConvertName(field.Name));
            code.Status.ShouldBeInRange(400, 599);
            ApiError.FromWire(code.Value).ShouldBeSameAs(code);
        }
    }

    [Fact]
    public void FromWire_UnknownCode_ReturnsConflictWithSameValue()
    {
        var code = ApiError.FromWire("from_a_newer_server");

        (code.Value, code.Status, code.Title).ShouldBe(("from_a_newer_server", 409, "Not allowed in the current state"));
        Refusal.Create(code, "detail").Code.ShouldBe("from_a_newer_server");
        ApiError.All.ShouldNotContain(code);
    }

    [Theory]
    [InlineData("overloaded", true)]
    [InlineData("Overloaded", false)]
    [InlineData("not_found", false)]
    [InlineData(null, false)]
    public void IsAnyOf_GivenValue_RequiresExactMatch(string? value, bool expected) =>
        ApiError.IsAnyOf(value, ApiError.Unavailable, ApiError.Overloaded).ShouldBe(expected);
}
