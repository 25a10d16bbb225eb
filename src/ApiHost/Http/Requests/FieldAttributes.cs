using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http.Idempotency;

namespace Cavra.Actors.ApiHost.Http.Requests;

/// <summary>A non-empty string with no control characters and no leading or trailing whitespace.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class NameAttribute(int length) : MaxLengthAttribute(length)
{
    public override bool IsValid(object? value) => value is string { Length: > 0 } text && !text.Any(char.IsControl) && text == text.Trim();

    public override string FormatErrorMessage(string name) => "must not be empty, contain control characters, or start or end with whitespace";
}

/// <summary>Free text, such as a reason. Secrets in it are masked before the handler gets it.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class MaskedAttribute(int length) : MaxLengthAttribute(length);

/// <summary>A list of non-empty strings without control characters.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class NameListAttribute(int maxItems, int maxLength) : MaxLengthAttribute(maxItems)
{
    public int MaxItemLength => maxLength;

    public override bool IsValid(object? value) =>
        value is IEnumerable<string> names && names.All(name => name.Length > 0 && name.Length <= maxLength && !name.Any(char.IsControl));

    public override string FormatErrorMessage(string name) => $"each item must be a string of 1 to {maxLength} characters";
}

/// <summary>A field that brings its own description.</summary>
internal interface IDescribedField
{
    string Description { get; }
}

/// <summary>The stored version that a request replaces, or 0 if none exists yet.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class ExpectedVersionAttribute() : RangeAttribute(0d, long.MaxValue), IDescribedField
{
    public string Description => "The version that you expect to replace, or 0 to create the resource (default: any version)";
}

/// <summary>An idempotency key in the body of a request.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class IdempotencyKeyAttribute() : MaxLengthAttribute(IdempotencyKeyReader.MaxLength), IDescribedField
{
    public string Description => $"An alternative to the {IdempotencyKeyReader.HeaderName} header";

    public override bool IsValid(object? value) => value is string key && IdempotencyKeyReader.IsValidKey(key);

    public override string FormatErrorMessage(string name) => IdempotencyKeyReader.InvalidKeyMessage;
}

/// <summary>Sets the name of a type in the OpenAPI document and the generated clients.</summary>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
internal sealed class SchemaNameAttribute(string name) : Attribute
{
    public string Name => name;
}
