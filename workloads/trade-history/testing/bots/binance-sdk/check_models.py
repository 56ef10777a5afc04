"""Compares the samples in the file argv[1] with the models of Binance's SDK, and prints the differences.

The SDK declares every field as optional, so parsing checks only the types. Absent fields are listed separately.
"""

import importlib
import json
import sys

from pydantic import BaseModel, RootModel


def parse(model, value):
    """Parses like the SDK, which returns REST candles as they are, and needs pydantic's parser for the other candles."""
    if isinstance(value, list) and isinstance(value[0], list):
        return value
    try:
        return model.from_dict(value)
    except AttributeError:
        return model.model_validate(value)


def absent_fields(parsed, sent):
    if isinstance(parsed, RootModel):
        yield from absent_fields(parsed.root, sent)
    elif hasattr(parsed, "actual_instance"):
        if parsed.actual_instance is None:
            raise ValueError(f"{type(parsed).__name__} has no variant for {sent}")
        yield from absent_fields(parsed.actual_instance, sent)
    elif isinstance(parsed, list):
        for item, sent_item in zip(parsed, sent, strict=True):
            yield from absent_fields(item, sent_item)
    elif isinstance(parsed, BaseModel):
        for attribute, field in type(parsed).model_fields.items():
            name = field.alias or attribute
            if name in sent:
                yield from absent_fields(getattr(parsed, attribute), sent[name])
            elif name != "additional_properties":
                yield f"{type(parsed).__name__}.{name}"


differences = set()
with open(sys.argv[1]) as samples:
    for sample in json.load(samples):
        model = getattr(importlib.import_module(f"binance_sdk_spot.{sample['api']}.models"), sample["model"])
        try:
            differences.update(absent_fields(parse(model, sample["value"]), sample["value"]))
        except ValueError as error:
            differences.add(f"invalid {sample['api']} {sample['model']}: {error}")
print(json.dumps(sorted(differences)))
